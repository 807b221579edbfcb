package replicas_test

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// Three members of etcd on a cluster of daemons. To change the service, restart this program with other flags; the members keep running
// meanwhile. The new start cannot build the old version. So if the new size does not fit, roll it back soon: until then, a member that
// crashes stays down.
//
// It needs three agents with etcd and etcdctl, and with different host names and addresses. So "proffer local" does not do. On one Linux
// machine, start each agent with flags such as "--hostname 127.0.0.2 --listen 127.0.0.2:5051".
//
// etcd listens on its agent's address. On a machine with several, give the agent --advertise with the host name. If the machine resolves
// that name to a loopback address, as Debian does, give it --listen with the right address instead.
//
// WARNING: etcd has no TLS and no authentication here. Everybody who can reach the agents' addresses can read and change its data.
func Example_etcd() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	if err := runEtcd(ctx, os.Args[1:], os.Stdout); ctx.Err() == nil {
		log.Fatal(err)
	}
}

func runEtcd(ctx context.Context, args []string, out io.Writer) error {
	flags := flag.NewFlagSet("etcd", flag.ContinueOnError)
	master := flags.String("master", "http://127.0.0.1:5050", "`URL` of the master")
	state := flags.String("state", "/var/lib/etcd-service/state.json", "absolute `path` of the state of the service; back it up")
	count := flags.Int("count", 3, "`number` of members; remove members from etcd before you lower it")
	needs := flags.String("needs", "cpus:1;mem:512", "`resources` of one member; a change starts a rollout")
	abandon := flags.String("abandon", "", "destroy the `volume` with this id, and replace its member")
	adopt := flags.String("adopt", "", "after a loss of the state: the volumes, as `ID@HOST,…`")
	if err := flags.Parse(args); err != nil {
		return err
	}

	if !filepath.IsAbs(*state) { // a start in another directory would find no state
		return fmt.Errorf("-state is %q; pass an absolute path", *state)
	}

	size, err := resource.Parse(*needs)
	if err != nil {
		return err
	}

	service, err := replicas.Open(*state, replicas.Config{
		Name:      "etcd",
		Count:     *count,
		MaxPer:    map[string]int{"hostname": 1},
		Version:   "1 with " + size.String(),
		Needs:     size,
		Ports:     2, // for clients, and for peers
		VolumeMiB: 500,
		Clustered: true,
		Task:      etcdMember,
	})
	if err != nil {
		return err
	}

	for volume := range strings.FieldsFuncSeq(*adopt, func(c rune) bool { return c == ',' }) {
		id, machine, _ := strings.Cut(volume, "@")
		if err := service.Adopt(id, machine); err != nil {
			return err
		}
	}
	if *abandon != "" {
		if err := service.Abandon(*abandon); err != nil {
			return err
		}
	}

	go printChanges(ctx, service, out)
	return host.RunScheduler(ctx, &mesosv1.Client{URL: *master}, service.Framework(), service)
}

// etcdMember returns the task of one member.
func etcdMember(r replicas.Replica) msg.TaskInfo {
	const client, peer = 0, 1
	name := func(r replicas.Replica) string { return fmt.Sprint("member-", r.Index) }
	url := func(r replicas.Replica, port int) string {
		return "http://" + net.JoinHostPort(r.Host, strconv.Itoa(r.Ports[port]))
	}

	var endpoints, founders []string
	for _, p := range r.Peers {
		endpoints = append(endpoints, url(p, client))
		founders = append(founders, name(p)+"="+url(p, peer))
	}

	env := []msg.EnvVar{
		{Name: "NAME", Value: name(r)},
		{Name: "CLIENT_URL", Value: url(r, client)},
		{Name: "PEER_URL", Value: url(r, peer)},
		{Name: "ENDPOINTS", Value: strings.Join(endpoints, ",")},
		{Name: "CLUSTER", Value: strings.Join(founders, ",")},
		{Name: "JOINS", Value: strconv.FormatBool(r.Joins)},
	}

	// This check fails without a quorum. That must pause a rollout, but not kill the survivors.
	isServing := msg.CheckInfo{
		Command:  &msg.CommandInfo{Value: ownAddress + `etcdctl --endpoints "$ip:${CLIENT_URL##*:}" endpoint health`, Shell: true, Env: env},
		Delay:    time.Second,
		Interval: 2 * time.Second,
	}
	return msg.TaskInfo{
		Command:     &msg.CommandInfo{Value: startEtcd, Shell: true, Env: env},
		HealthCheck: &msg.HealthCheckInfo{CheckInfo: isServing, Failures: msg.NeverKill},
	}
}

// ownAddress sets ip to the address of the agent, which it passes to each command. On the machine itself, the host name may stand for
// another address, such as 127.0.1.1.
const ownAddress = `
ip=$MESOS_CONTAINER_IP
case $ip in *:*) ip=[$ip] ;; esac
`

// startEtcd runs in the sandbox, where the volume is the directory "data". etcd ignores its initial cluster once it has data.
const startEtcd = ownAddress + `
set -e
member() { etcdctl --endpoints "$ENDPOINTS" member "$@"; }

state=new
if [ "$JOINS" = true ] && [ ! -d data/etcd/member/wal ]; then
	# An empty volume replaces its predecessor, under a new member id. Without a quorum this fails, and the scheduler retries.
	for old in $(member list | grep -F -e ", $NAME," -e ", $PEER_URL," | cut -d, -f1); do
		member remove "$old"
	done
	member add "$NAME" --peer-urls "$PEER_URL" >added
	CLUSTER=$(sed -n 's/^ETCD_INITIAL_CLUSTER="\(.*\)"$/\1/p' added)
	state=existing
fi

# Listen only on the address of the agent.
exec etcd --name "$NAME" --data-dir data/etcd \
	--initial-cluster "$CLUSTER" --initial-cluster-state $state \
	--advertise-client-urls "$CLIENT_URL" --listen-client-urls "http://$ip:${CLIENT_URL##*:}" \
	--initial-advertise-peer-urls "$PEER_URL" --listen-peer-urls "http://$ip:${PEER_URL##*:}"
`

// printChanges prints a line whenever a member changes.
func printChanges(ctx context.Context, service *replicas.Scheduler, out io.Writer) {
	last := map[int]string{}
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		for _, r := range service.Status().Replicas {
			line := fmt.Sprintf("member-%d is %s on %s %v, volume %s, version %q %s", r.Index, r.State, r.Host, r.Ports, r.Volume, r.Version, r.Why)
			if line != last[r.Index] {
				fmt.Fprintln(out, line)
				last[r.Index] = line
			}
		}
	}
}
