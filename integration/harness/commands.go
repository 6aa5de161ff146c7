package harness

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
)

// Post sends one request in the API's JSON form, as curl would, and returns the
// status and the body.
func Post(t *testing.T, n *cluster.Node, procedure, body string) (int, string) {
	t.Helper()
	return PostAs(t, n, procedure, "application/json", []byte(body))
}

func PostAs(t *testing.T, n *cluster.Node, procedure, contentType string, body []byte) (int, string) {
	t.Helper()
	url := n.URL() + "/edri.v1." + procedure
	req, err := http.NewRequestWithContext(Within(t, 20*time.Second), http.MethodPost, url, bytes.NewReader(body))
	Must(t, err)
	req.Header.Set("Content-Type", contentType)
	resp, err := http.DefaultClient.Do(req)
	Must(t, err)
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	Must(t, err)
	return resp.StatusCode, string(answer)
}

func MakeCerts(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.Command(Binaries+"/edri", append([]string{"certs"}, args...)...).CombinedOutput(); err != nil {
		t.Fatalf("edri certs %q: %v\n%s", args, err, out)
	}
}

// MustEdriWithTLS runs the command line at a node, with certificates.
func MustEdriWithTLS(t *testing.T, n *cluster.Node, certs string, args ...string) {
	t.Helper()
	cmd := exec.Command(Binaries+"/edri", append([]string{"--server", n.API, "--tls", certs}, args...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("edri %q: %v\n%s", args, err, out)
	}
}

// Output is the result of a run of the command line.
type Output struct {
	Stdout, Stderr string
	Code           int
}

// Edri runs the command line against servers; stdin may be nil.
func Edri(t *testing.T, servers string, stdin []byte, args ...string) Output {
	t.Helper()
	cmd := exec.CommandContext(Within(t, time.Minute), Binaries+"/edri", args...)
	cmd.Env = append(os.Environ(), "EDRI_URL="+servers)
	cmd.Stdin = bytes.NewReader(stdin)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatalf("run edri %q: %v", args, err)
	}
	return Output{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

func RunGo(t *testing.T, ctx context.Context, dir string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("go %s: %v\n%s", args[0], err, out)
	}
}

// SkipUnless skips the test if a command fails.
func SkipUnless(t *testing.T, need, program string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(Within(t, time.Minute), program, args...).CombinedOutput(); err != nil {
		t.Skipf("needs %s (%v): %s\n%s", need, err, installCommands[program], out)
	}
}

// installCommands has the command that installs each program.
var installCommands = map[string]string{
	"curl":    "apt-get install curl",
	"python3": "apt-get install python3",
	"pypy3":   "apt-get install pypy3",
	"node":    "micromamba install nodejs",
	"npm":     "micromamba install nodejs, and let npm reach its registry",
}

// RunGateway serves a site until the test ends, and returns its URL when it answers.
func RunGateway(t *testing.T, c *cluster.Cluster, dir string, flags ...string) string {
	t.Helper()
	address, err := cluster.FreeAddresses(1)
	Must(t, err)
	p := cluster.NewProcess("gateway", filepath.Join(t.TempDir(), "gateway.log"), c.Edri(), []string{"EDRI_URL=" + strings.Join(c.URLs(), ",")},
		append([]string{"gateway", "run", dir, "--listen", address[0]}, flags...)...)
	Must(t, p.Start())
	t.Cleanup(func() {
		if err := p.Kill(); err != nil {
			t.Errorf("end the gateway: %v\n%s", err, Tail(p.LogPath))
		}
	})
	WaitUntil(t, Within(t, 30*time.Second), func() bool {
		response, err := http.Head("http://" + address[0])
		return err == nil && response.Body.Close() == nil
	})
	return "http://" + address[0]
}
