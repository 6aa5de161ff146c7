package transport

import (
	"bytes"
	"crypto/x509"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// lines is a log that may be read while it is written.
type lines struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *lines) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), text)
}

// Where some nodes have certificates and others have none, each side names the cause, once.
func TestNodesWithoutCertificatesAreToldOfOnce(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	for name, c := range map[string]struct {
		caller, called *Security
		want           string
	}{
		"a node without calls one with certificates": {nil, a.node(t, "n1"), errWithoutTLS.Error()},
		"a node with calls one without certificates": {a.node(t, "n2"), nil, errWantsTLS.Error()},
	} {
		log := &lines{}
		logger := slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		called := openPort(t, Config{ID: "n1.a", Security: c.called, Logger: logger})
		caller := openPort(t, Config{ID: "n2.b", Security: c.caller, Resolve: to(called)})
		for range 3 {
			if _, err := call(caller, "n1.a", 1, nil); err == nil {
				t.Errorf("%s: the call was served", name)
			}
		}
		eventually(t, "the cause is logged each time", func() bool { return log.count(c.want) >= 3 })
		if warned, all := log.count("level=WARN"), log.count(c.want); warned != 1 || all < 3 {
			t.Errorf("%s: %d warnings, and %d lines that name the cause; want 1 of at least 3", name, warned, all)
		}
	}
}

func TestACertificateOfAnotherAuthorityIsToldOfOnce(t *testing.T) {
	t.Parallel()
	log := &lines{}
	called := openPort(t, Config{ID: "n1.a", Security: newAuthority(t).node(t, "n1")})
	caller := openPort(t, Config{
		ID: "n2.b", Security: newAuthority(t).node(t, "n2"), Resolve: to(called), Logger: slog.New(slog.NewTextHandler(log, nil)),
	})
	for range 3 {
		if _, err := call(caller, "n1.a", 1, nil); err == nil {
			t.Error("the call was served")
		}
		if warned, named := log.count("level=WARN"), log.count("unknown authority"); warned != 1 || named != 1 {
			t.Errorf("%d warnings, and %d lines that name the cause; want 1", warned, named)
		}
	}
}

func TestOneTLSFaultDoesNotHideAnother(t *testing.T) {
	t.Parallel()
	log := &lines{}
	p := openPort(t, Config{ID: "n1.a", Logger: slog.New(slog.NewTextHandler(log, nil))})
	for attempt := range 3 {
		for _, peer := range []string{"n2:7421", "n3:7421"} {
			p.warnOfCertificate(peer, x509.UnknownAuthorityError{})
			p.warnOfCertificate(peer, x509.CertificateInvalidError{Reason: x509.Expired, Detail: strconv.Itoa(attempt)})
		}
	}
	if got := log.count("level=WARN"); got != 4 {
		t.Errorf("got %d warnings, want 4 for two causes at two peers", got)
	}
}

func TestTLSWarningsAreBoundedInEachInterval(t *testing.T) {
	t.Parallel()
	p := openPort(t, Config{ID: "n1.a"})
	start := time.Now()
	for _, now := range []time.Time{start, start.Add(warnInterval)} {
		warnings := 0
		for peer := range 2 * maxTLSFaults {
			if p.warns(tlsFault{"revoked", strconv.Itoa(peer)}, now) {
				warnings++
			}
		}
		if warnings != maxTLSFaults || len(p.warned) != maxTLSFaults {
			t.Errorf("got %d warnings and %d remembered faults, want %d of each", warnings, len(p.warned), maxTLSFaults)
		}
	}
}
