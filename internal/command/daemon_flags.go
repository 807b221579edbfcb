package command

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/master/acl"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// serverFlags adds the flags for a daemon's address and its access control. check completes cfg.
func serverFlags(f *cli.Flags, cfg *daemon.Server, address, usage string) (check cli.Action) {
	f.StringVar(&cfg.Listen, "listen", address, usage)
	credentials := f.String("credentials", "", "`FILE` with the users of the cluster and their passwords: "+`{"credentials":[{"principal":"NAME","secret":"SECRET"}]}`)
	acls := f.String("acls", "", "`FILE` with access control lists in the format of Mesos: what each principal of --credentials may do and read (default: everything)")
	f.StringVar(&cfg.CertFile, "tls-cert", "", "PEM `FILE` with a certificate and its intermediate certificates. It turns on HTTPS, and is read again when it changes")
	f.StringVar(&cfg.KeyFile, "tls-key", "", "PEM `FILE` with the private key of --tls-cert (default: the key is in the --tls-cert file)")
	f.BoolVar(&cfg.Access.Insecure, "insecure", false, "allow everybody who can reach --listen to use the cluster, also other machines and web pages")
	return func(c *cli.Call) (err error) {
		cfg.Log = slog.New(slog.NewTextHandler(c.Stderr, nil))
		switch {
		case cfg.Listen == "":
			return errors.New("--listen is empty; want HOST:PORT, such as 127.0.0.1:5050")
		case cfg.KeyFile != "" && cfg.CertFile == "":
			return errors.New("--tls-key needs --tls-cert")
		case *acls != "" && *credentials == "":
			return errors.New("--acls needs --credentials: without authentication a client could claim to be any principal")
		}
		if *credentials != "" {
			if cfg.Access.Credentials, err = mesosv1.ReadCredentials(*credentials); err != nil {
				return fmt.Errorf("--credentials: %w", err)
			}
		}
		if *acls != "" {
			if cfg.Authorize, err = readACLs(*acls); err != nil {
				return fmt.Errorf("--acls: %w", err)
			}
		}
		return inFlags(cfg.Check())
	}
}

// readACLs reads a file of access control lists.
func readACLs(file string) (func(master.Request) error, error) {
	text, err := cli.ReadFile(file)
	if err != nil {
		return nil, err
	}
	rules, err := acl.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return rules.Authorize, nil
}

// sandboxFlags adds the flags that limit the files of tasks. check completes cfg.
func sandboxFlags(f *cli.Flags, cfg *daemon.Worker) (check func() error) {
	mib := f.Int64("max-output", 100, "largest size in `MIB` of a task's files stdout and stderr. A full file is renamed to stdout.1 or stderr.1, which replaces the previous one. 0: no limit")
	keep := f.String("keep-sandboxes", "168h", "`TIME` after which the files of an ended task are removed, such as 30m or 24h. Volumes stay")
	return func() (err error) {
		if *mib < 0 || *mib > math.MaxInt64>>20 {
			return fmt.Errorf("--max-output %d: want a number of MiB, or 0 for no limit", *mib)
		}
		cfg.MaxOutput = *mib << 20
		if cfg.KeepSandboxes, err = time.ParseDuration(*keep); err != nil || cfg.KeepSandboxes < time.Minute {
			return fmt.Errorf("--keep-sandboxes %q: want minutes or hours, such as 30m or 24h, and at least 1m", *keep)
		}
		return nil
	}
}

// rulesFlag adds the flag that selects the rules of the allocator. check completes cfg.
func rulesFlag(f *cli.Flags, cfg *offer.Config, byDefault string) (check func() error) {
	name := f.String("offer-rules", byDefault, "`RULES` for offers. v1: free resources are offered at once, an unanswered offer ends after a minute, and sub-roles can have quota. mesos: exactly the decisions of Mesos")
	return func() error {
		switch *name {
		case "v1":
			cfg.Rules = offer.DefaultRules(offer.V1)
		case "mesos":
			cfg.Rules = offer.StrictDRF()
		default:
			return fmt.Errorf("--offer-rules %q: want v1 or mesos", *name)
		}
		return nil
	}
}

// flagOf names the flags that set the fields of a daemon's configuration.
var flagOf = map[string]string{"Listen": "--listen", "Advertise": "--advertise", "CertFile": "--tls-cert, --tls-key", "WorkDir": "--work-dir",
	"Resources": "--resources", "Attributes": "--attributes", "RegistryDir": "--registry", "Registry": "--registry", "Agents": "--agents"}

// inFlags makes an error of package daemon name a flag instead of a field.
func inFlags(err error) error {
	e, ok := errors.AsType[*daemon.ConfigError](err)
	if !ok {
		return err
	}
	named := fmt.Errorf("%s: %w", cmp.Or(flagOf[e.Field], e.Field), withoutPackage(e.Err))
	switch {
	case errors.Is(err, daemon.ErrExposed):
		return fmt.Errorf("%w; add --credentials FILE, or --insecure to allow this", named)
	case slices.Contains([]string{"Resources", "Attributes", "Agents", "ExecutorArguments"}, e.Field):
		return cli.Exit(cli.ExitUsage, named)
	}
	return named
}
