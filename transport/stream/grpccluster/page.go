package main

import (
	"fmt"
	"log"
	"net"
	"net/http"
	"time"

	"github.com/proffer-go/proffer/transport/console"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// servePage serves the master's page, read-only. It has no login, so only this machine may reach it.
func servePage(node *host.MasterNode, address string) (stop func(), err error) {
	at, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("-http: %w", err)
	}
	if !at.IP.IsLoopback() {
		return nil, fmt.Errorf("-http %s: the page has no login, so use an address on loopback, such as 127.0.0.1:8080", address)
	}

	listener, err := net.ListenTCP("tcp", at)
	if err != nil {
		return nil, err
	}

	page := console.Embed(node, console.Options{})
	server := &http.Server{Handler: mesosv1.Access{}.Protect(page), ReadHeaderTimeout: 10 * time.Second}
	go server.Serve(listener)
	log.Printf("the page is at http://%s/", listener.Addr())

	return func() {
		server.Close()
		page.Close()
	}, nil
}
