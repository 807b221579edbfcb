// Package addresses_test tests nodes that reach their master by name. It is a package of its own, because it replaces the resolver of
// the whole process. All names resolve to loopback.
package addresses_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"os"
	"testing"
)

const (
	masterName = "master.test"

	// doubleName resolves to silentIP first, and then to the master.
	doubleName = "double.test"
)

var (
	masterIP = [4]byte{127, 0, 0, 1}
	silentIP = [4]byte{127, 0, 0, 2}
)

func TestMain(m *testing.M) {
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go serveDNS(server)
		return client, nil
	}}

	os.Exit(m.Run())
}

// serveDNS answers one query in the format for TCP.
func serveDNS(conn net.Conn) {
	defer conn.Close()

	var length uint16
	if binary.Read(conn, binary.BigEndian, &length) != nil {
		return
	}
	query := make([]byte, length)
	if _, err := io.ReadFull(conn, query); err != nil {
		return
	}

	response := respond(query)
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(response))), response...))
}

// respond follows RFC 1035, section 4.1.
func respond(query []byte) []byte {
	const headerLength, typeA = 12, 1

	nameEnd := headerLength + bytes.IndexByte(query[headerLength:], 0) + 1
	question := query[headerLength : nameEnd+4] // the name, its type and its class

	var addresses [][4]byte
	switch {
	case binary.BigEndian.Uint16(query[nameEnd:]) != typeA:
	case bytes.Contains(question, []byte("double")):
		addresses = [][4]byte{silentIP, masterIP}
	default:
		addresses = [][4]byte{masterIP}
	}

	response := []byte{query[0], query[1], 0x85, 0x80, 0, 1, 0, byte(len(addresses)), 0, 0, 0, 0}
	response = append(response, question...)
	for _, ip := range addresses {
		response = append(response, 0xc0, headerLength, 0, typeA, 0, 1, 0, 0, 0, 0, 0, 4) // the question's name, with no TTL
		response = append(response, ip[:]...)
	}
	return response
}
