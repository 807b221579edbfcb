//go:build unix

package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os/exec"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// redisServer is a process of redis-server on loopback. It stores nothing on a disk.
type redisServer struct {
	process *exec.Cmd
	address string
	clients []*redis.Client
}

// start returns when the new process says that it listens. So no client reaches another program that has taken the port.
func (r *redisServer) start() error {
	probe, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	r.address = probe.Addr().String()
	port := probe.Addr().(*net.TCPAddr).Port
	probe.Close()

	process := exec.Command("redis-server", "-")
	process.Stdin = strings.NewReader(fmt.Sprintf("bind 127.0.0.1\nport %d\nsave \"\"\n", port))
	log, err := process.StdoutPipe()
	if err != nil {
		return err
	}
	if err := process.Start(); err != nil {
		return fmt.Errorf("install Redis: %w", err)
	}
	r.process = process

	giveUp := time.AfterFunc(time.Minute, func() { _ = process.Process.Kill() })
	defer giveUp.Stop()

	var last string
	for lines := bufio.NewScanner(log); lines.Scan(); {
		last = lines.Text()
		if strings.Contains(last, "Ready to accept connections") {
			return nil
		}
	}

	return fmt.Errorf("redis-server has not started: %s", last)
}

func (r *redisServer) connect() *redis.Client {
	client := redis.NewClient(&redis.Options{Addr: r.address, ReadTimeout: longestRun})
	r.clients = append(r.clients, client)
	return client
}

// usage asks the server for its own figures.
func (r *redisServer) usage(ctx context.Context) (usage, error) {
	info := r.clients[0].InfoMap(ctx)
	if err := info.Err(); err != nil {
		return usage{}, err
	}

	var user, system, memory float64
	text := fmt.Sprintln(info.Item("CPU", "used_cpu_user"), info.Item("CPU", "used_cpu_sys"), info.Item("Memory", "used_memory"))
	_, err := fmt.Sscan(text, &user, &system, &memory)

	return usage{processor: time.Duration((user + system) * float64(time.Second)), memory: memory}, err
}

func (r *redisServer) stop() {
	for _, client := range r.clients {
		client.Close()
	}

	if r.process != nil {
		_ = r.process.Process.Kill()
		_ = r.process.Wait()
	}
}
