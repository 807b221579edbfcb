// Package ticket lets a client prove its name to an agent without a password.
//
//  1. The client asks the agent for a challenge, and notes the public key of the agent's certificate.
//  2. A master checks the client's password, and signs its name, the challenge and that key. This is the ticket.
//  3. The agent accepts the ticket if the key is its own, and the challenge is its own and younger than Life.
//
// So no other agent accepts the ticket, and no clocks are compared.
package ticket

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/base/pemfile"
)

const (
	// Path is where masters issue tickets.
	Path = "/api/proffer/ticket"
	// ChallengeHeader is in an agent's answer to GET /health.
	ChallengeHeader = "Proffer-Challenge"
	// Life is how long an agent accepts a ticket, from its challenge on.
	Life = time.Minute

	maxSize = 4 << 10 // of a request and of a ticket
)

var encoding = base64.RawURLEncoding

// claims are what a master signs. A request has them without the principal.
type claims struct {
	Principal string `json:"principal,omitempty"`
	Agent     string `json:"agent"` // see keyOf
	Challenge string `json:"challenge"`
}

// keyOf identifies the public key of a certificate.
func keyOf(c *x509.Certificate) string {
	sum := sha256.Sum256(c.RawSubjectPublicKeyInfo)
	return encoding.EncodeToString(sum[:])
}

// ReadKey reads the masters' private key, or its public key, from a PEM file.
func ReadKey[K ed25519.PrivateKey | ed25519.PublicKey](file string) (key K, err error) {
	text, err := pemfile.Read(file)
	if err != nil {
		return nil, err
	}
	if err := pemfile.CheckUnencrypted(text); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}

	kind, parse := "private", x509.ParsePKCS8PrivateKey
	if _, public := any(key).(ed25519.PublicKey); public {
		kind, parse = "public", x509.ParsePKIXPublicKey
	}
	if block, _ := pem.Decode(text); block != nil {
		parsed, _ := parse(block.Bytes) // nil after an error
		if key, ok := parsed.(K); ok {
			return key, nil
		}
	}
	return nil, fmt.Errorf("%s has no %s key of Ed25519 in PEM; proffer init writes one", file, kind)
}

// Issue answers a request for a ticket, which comes from an authenticated principal.
func Issue(w http.ResponseWriter, r *http.Request, key ed25519.PrivateKey, principal string) {
	var c claims
	if r.Method != http.MethodPost || json.NewDecoder(io.LimitReader(r.Body, maxSize/2)).Decode(&c) != nil {
		http.Error(w, `POST {"agent":"KEY","challenge":"TEXT"} to get a ticket.`, http.StatusBadRequest)
		return
	}
	c.Principal = principal
	signed, _ := json.Marshal(c) // strings always have a JSON form
	w.Header().Set("Content-Type", "text/plain")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = io.WriteString(w, encoding.EncodeToString(append(ed25519.Sign(key, signed), signed...))) // an error: the client has left
}

// A Checker makes the challenges of one agent, and checks its tickets. A restart of the agent ends all tickets.
type Checker struct {
	issuer  ed25519.PublicKey
	secret  string
	started time.Time
}

// NewChecker returns a Checker for the tickets that were signed with the private key of issuer.
func NewChecker(issuer ed25519.PublicKey) *Checker { return &Checker{issuer, rand.Text(), time.Now()} }

// Challenge returns the agent's uptime with a signature, so that nobody can get a ticket for a later time.
func (c *Checker) Challenge() string { return c.challengeAt(time.Since(c.started)) }

func (c *Checker) challengeAt(uptime time.Duration) string {
	mac := hmac.New(sha256.New, []byte(c.secret))
	fmt.Fprintf(mac, "%d", uptime)
	return fmt.Sprintf("%d.%s", uptime, encoding.EncodeToString(mac.Sum(nil)))
}

// Check returns the principal of a request's ticket, or "" if it has no valid one. own is the agent's certificate.
func (c *Checker) Check(r *http.Request, own *x509.Certificate) string {
	text, isTicket := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	raw, err := encoding.DecodeString(text)
	if !isTicket || err != nil || len(raw) < ed25519.SignatureSize {
		return ""
	}
	var said claims
	signature, signed := raw[:ed25519.SignatureSize], raw[ed25519.SignatureSize:]
	if !ed25519.Verify(c.issuer, signed, signature) || json.Unmarshal(signed, &said) != nil || said.Agent != keyOf(own) {
		return ""
	}
	number, _, _ := strings.Cut(said.Challenge, ".")
	n, _ := strconv.ParseInt(number, 10, 64) // after an error the challenges differ
	uptime := time.Duration(n)
	if !hmac.Equal([]byte(said.Challenge), []byte(c.challengeAt(uptime))) || time.Since(c.started)-uptime > Life {
		return ""
	}
	return said.Principal
}
