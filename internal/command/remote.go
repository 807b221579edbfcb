package command

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// remote says how a command reaches a cluster.
type remote struct {
	masters    []string // URLs; nil: none was named
	credential mesosv1.Credential
	tls        *tls.Config // for the masters and their agents; nil: plain HTTP
}

const authoritiesUsage = "PEM `FILE` with the certificate authorities to trust for the master"

const defaultMaster = "127.0.0.1:5050"

// flags adds --master, --credentials and --tls-ca, which their variables can set, too. without says what the command does if no master is
// named: then r.masters stays nil. If it is "", the command uses the default address of proffer local and proffer master. check completes r.
func (r *remote) flags(f *cli.Flags, without string) (check func() error) {
	master := f.String("master", "", "`URL` of a master, such as http://127.0.0.1:5050, or URLs of several masters, separated by commas (default: $PROFFER_MASTER, else "+cmp.Or(without, defaultMaster)+")")
	authorities := f.String("tls-ca", "", authoritiesUsage+" (default: $PROFFER_TLS_CA, else those of this system)")
	credentials := f.String("credentials", "", "`FILE` with credentials, as for proffer local; the first one is used (default: $PROFFER_CREDENTIALS)")
	return func() error {
		inherit := func(name string, value *string, applies bool) {
			if applies && !f.Has(name) {
				*value = os.Getenv(cli.Variable(name))
			}
		}
		inherit("master", master, true)
		if without == "" {
			*master = cmp.Or(*master, defaultMaster)
		}
		inherit("credentials", credentials, *master != "")
		inherit("tls-ca", authorities, strings.Contains(strings.ToLower(*master), "https://"))
		switch {
		case *master == "" && *authorities != "":
			return errPlainMaster
		case *master == "" && *credentials != "":
			return errors.New("--credentials needs --master")
		case *master == "":
			return nil
		}
		urls, secure, err := readMasters(*master, *authorities)
		for _, u := range urls {
			r.masters = append(r.masters, u.String())
		}
		r.tls = secure
		if err != nil || *credentials == "" {
			return err
		}
		all, err := mesosv1.ReadCredentials(*credentials)
		if err != nil {
			return fmt.Errorf("--credentials: %w", err)
		}
		r.credential = all[0]
		return nil
	}
}

// client returns a client of the masters.
func (r *remote) client() *mesosv1.Client {
	const connections = 32 // see mesosv1.Client.Open
	return &mesosv1.Client{URL: strings.Join(r.masters, ","), HTTP: httpClient(r.tls, connections, r.leaderNames),
		User: r.credential.Principal, Password: r.credential.Secret}
}

var errPlainMaster = errors.New("--tls-ca is for a --master that begins with https://")

// readMasters reads --master, which has URLs or HOST:PORT between commas, and --tls-ca. secure is nil if all masters speak plain HTTP.
func readMasters(text, authorities string) (all []*url.URL, secure *tls.Config, err error) {
	for one := range strings.SplitSeq(text, ",") {
		if one = strings.TrimSpace(one); !strings.Contains(one, "://") {
			one = "http://" + one
		}
		if strings.HasPrefix(one, "zk://") {
			return nil, nil, errors.New("--master: Proffer uses no ZooKeeper; name the masters themselves: HOST:PORT,HOST:PORT")
		}
		u, err := url.Parse(strings.TrimSuffix(one, "/"))
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil || u.RawQuery+u.Fragment != "" {
			return nil, nil, errors.New("--master: want http://HOST:PORT or https://HOST:PORT, without a password") // the text may contain one, so the error does not show it
		}
		all = append(all, u)
		if u.Scheme == "https" {
			secure = &tls.Config{}
		}
	}
	switch {
	case authorities == "":
		return all, secure, nil
	case secure == nil:
		return nil, nil, errPlainMaster
	}
	pem, err := os.ReadFile(authorities)
	if err != nil {
		return nil, nil, fmt.Errorf("--tls-ca: %w", err)
	}
	if secure.RootCAs = x509.NewCertPool(); !secure.RootCAs.AppendCertsFromPEM(pem) {
		return nil, nil, fmt.Errorf("--tls-ca: %s has no certificate in PEM, which begins with -----BEGIN CERTIFICATE-----", authorities)
	}
	return all, secure, nil
}

// checkEither returns a configuration for clients of a server with several names. The certificate must have at least one of them.
func checkEither(cfg *tls.Config, names ...string) *tls.Config {
	cfg = cfg.Clone()
	cfg.InsecureSkipVerify = true // VerifyConnection does it
	cfg.VerifyConnection = func(s tls.ConnectionState) (err error) {
		between := x509.NewCertPool()
		for _, c := range s.PeerCertificates[1:] {
			between.AddCert(c)
		}
		for _, name := range names {
			if _, err = s.PeerCertificates[0].Verify(x509.VerifyOptions{DNSName: name, Roots: cfg.RootCAs, Intermediates: between}); err == nil {
				return nil
			}
		}
		return cmp.Or(err, errors.New("the server has no name"))
	}
	return cfg
}
