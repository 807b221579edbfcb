package daemon

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/base/pemfile"
)

const (
	expiryNotice   = 31 * 24 * time.Hour
	expiryInterval = 24 * time.Hour // between two warnings
	expiredText    = "the certificate has expired: renew it"
	expiryMetric   = "proffer_certificate_expiry_timestamp_seconds"
)

// expiries returns when the daemon's certificates expire, by their files.
func (s *server) expiries() map[string]time.Time {
	all := map[string]time.Time{}
	for _, file := range s.WatchedCertificates {
		text, _ := pemfile.Read(file) // whoever uses the file reports the error
		if end := expiryOf(text); !end.IsZero() {
			all[file] = end
		}
	}
	if s.certificate != nil { // the one in use may be older than its file
		all[s.CertFile] = s.certificate.current().Leaf.NotAfter
	}
	return all
}

// expiryOf returns when the first certificate of a PEM text expires. Of a list of authorities it takes the one that lasts longest, because
// such lists keep authorities that are no longer used.
func expiryOf(text []byte) (end time.Time) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		c, err := x509.ParseCertificate(block.Bytes)
		switch {
		case err != nil: // such as a key
		case !c.IsCA:
			return c.NotAfter
		case c.NotAfter.After(end):
			end = c.NotAfter
		}
	}
	return end
}

// warnOfExpiry logs the certificates that expire soon, every day until ctx ends.
func (s *server) warnOfExpiry(ctx context.Context) {
	for again := true; again; again = sleep(ctx, expiryInterval) == nil {
		for file, end := range s.expiries() {
			switch left := time.Until(end); {
			case left < 0:
				s.Log.Error(expiredText, "file", file, "expired", end)
			case left < expiryNotice:
				s.Log.Warn("the certificate expires soon: renew it", "file", file, "expires", end)
			}
		}
	}
}

var labelEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// writeExpiries writes the metric of the certificates for Prometheus.
func (s *server) writeExpiries(w io.Writer) {
	all := s.expiries()
	if len(all) > 0 {
		fmt.Fprintf(w, "# HELP %s When the certificate in the file expires.\n# TYPE %[1]s gauge\n", expiryMetric)
	}
	for _, file := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprintf(w, "%s{file=\"%s\"} %d\n", expiryMetric, labelEscapes.Replace(strings.ToValidUTF8(file, "?")), all[file].Unix())
	}
}
