package nodes_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/ledger"
	"github.com/edri-io/edri/internal/base/slow"
)

var nodeWarning = regexp.MustCompile(`(?m)^.* level=(WARN|ERROR) .*$`)

// warningsOf returns the warnings and errors in a node's log, apart from those about the test machine's slow disk.
func warningsOf(t *testing.T, n *cluster.Node) []string {
	t.Helper()
	text, err := os.ReadFile(n.LogPath)
	harness.Must(t, err)
	return slices.DeleteFunc(nodeWarning.FindAllString(string(text), -1), func(line string) bool {
		return strings.Contains(line, "flush was slow")
	})
}

func hasWarned(t *testing.T, n *cluster.Node, of string) bool {
	return strings.Contains(strings.Join(warningsOf(t, n), "\n"), of)
}

// secureWith gives each node its certificates from a folder of "edri certs create".
func secureWith(t *testing.T, certs string, nodes ...*cluster.Node) {
	t.Helper()
	admin, err := client.TLSFolder(filepath.Join(certs, "admin"))
	harness.Must(t, err)
	for _, n := range nodes {
		n.TLS = admin
		n.SetArgs(func(args []string) []string { return append(args, "--tls", filepath.Join(certs, n.Name)) })
	}
}

func newCerts(t *testing.T) string {
	certs := filepath.Join(t.TempDir(), "certs")
	harness.MakeCerts(t, "create", "--out", certs, "n1=127.0.0.1", "n2=127.0.0.1", "n3=127.0.0.1")
	return certs
}

func TestPlannedStartsStopsAndReplacementsLogNoWarning(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, secured := range map[string]bool{"plain": false, "TLS": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, ctx := harness.Prepare(t, 3, harness.PatientRaft...), harness.Within(t, 3*time.Minute)
			first, last := c.Nodes()[0], c.Nodes()[2]
			replace := []string{"cluster", "replace", last.Name}
			if secured {
				certs := newCerts(t)
				replace = append(replace, "--tls", filepath.Join(certs, "admin"))
				secureWith(t, certs, c.Nodes()...)
			}
			harness.Must(t, c.StartAll(ctx))
			harness.Must(t, c.WaitReady(ctx))
			w := writeTo(t, c, ledger.New(), first.TLS)
			for _, n := range c.Nodes() {
				harness.Must(t, w.WaitFor(ctx, 50))
				harness.Restart(t, ctx, n)
			}
			harness.StopLoad(t, w)

			_, err := last.Terminate(ctx)
			harness.Must(t, err)
			harness.Must(t, os.RemoveAll(last.DataDir))
			if out := harness.Edri(t, first.API, nil, replace...); out.Code != 0 {
				t.Fatalf("replace: exit code %d, %s", out.Code, out.Stderr)
			}
			harness.Must(t, last.Start())
			harness.Must(t, last.WaitReady(ctx))

			if !secured { // a new node replaces the running leader
				old := harness.Leader(t, c)
				_, err := c.Join("--replace", old.Name)
				harness.Must(t, err)
				_, err = old.WaitExit(ctx)
				harness.Must(t, err)
			}
			for _, n := range c.Nodes() {
				if warnings := warningsOf(t, n); len(warnings) > 0 {
					t.Errorf("%s has logged:\n%s", n.Name, strings.Join(warnings, "\n"))
				}
			}
		})
	}
}

func TestALostQuorumIsAWarningOnTheLastNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, ctx := harness.Start(t, 3, harness.PatientRaft...), harness.Within(t, 2*time.Minute)
	last := harness.Leader(t, c)
	for _, n := range c.Followers(last) {
		harness.Must(t, n.Kill())
	}
	harness.WaitUntil(t, ctx, func() bool { return hasWarned(t, last, "node is still not ready") })
	// The others say that the leader has lost its quorum, and that two members do not answer.
	if warnings := warningsOf(t, last); len(warnings) > 4 || !hasWarned(t, last, "failed to contact quorum") {
		t.Errorf("want the lost quorum among at most four warnings:\n%s", strings.Join(warnings, "\n"))
	}
}

func TestAWrongCertificateIsAWarningAtTheFirstStart(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, ctx := harness.Prepare(t, 3), harness.Within(t, time.Minute)
	secureWith(t, newCerts(t), c.Nodes()[:2]...)
	secureWith(t, newCerts(t), c.Nodes()[2])
	harness.Must(t, c.StartAll(ctx))
	for _, n := range c.Nodes() {
		harness.WaitUntil(t, ctx, func() bool { return hasWarned(t, n, "the certificate of another node was refused") })
	}
}
