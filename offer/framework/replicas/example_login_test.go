package replicas_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"

	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// connect returns a client for a login file, such as lab/users/ops.
func connect(file string) (*mesosv1.Client, error) {
	login, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	authority := x509.NewCertPool()
	if !authority.AppendCertsFromPEM(login) {
		return nil, fmt.Errorf("%s has no certificate", file)
	}

	settings := map[string]string{}
	for line := range strings.Lines(string(login)) {
		name, value, _ := strings.Cut(line, "=")
		settings[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}

	https := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: authority}}}
	return &mesosv1.Client{URL: settings["master"], User: settings["user"], Password: settings["password"], HTTP: https}, nil
}

func runService(ctx context.Context, client *mesosv1.Client, service *replicas.Scheduler) error {
	info := service.Framework()
	info.Principal = client.User // reservations and volumes must name it
	return host.RunScheduler(ctx, client, info, service)
}

// A service logs in to a cluster from "proffer init". Any other scheduler connects in the same way.
func Example_login() {
	client, err := connect("lab/users/ops") // an admin, because the service has volumes
	if err != nil {
		log.Fatal(err)
	}

	service, err := replicas.Open("/var/lib/db/state.json", replicas.Config{
		Name:      "db",
		Count:     1,
		Needs:     resource.MustParse("cpus:1;mem:1024"),
		VolumeMiB: 1000,
		Task: func(replicas.Replica) msg.TaskInfo {
			return msg.TaskInfo{Command: &msg.CommandInfo{Value: "exec redis-server --dir data", Shell: true}}
		},
	})
	if err != nil {
		log.Fatal(err)
	}

	if err := runService(context.Background(), client, service); err != nil {
		log.Fatal(err)
	}
}
