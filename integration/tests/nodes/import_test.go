package nodes_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/ledger"
	"github.com/edri-io/edri/internal/base/slow"
)

// importFile writes a file of n events and tells a ledger of each.
func importFile(t *testing.T, n int) (string, *ledger.Ledger) {
	t.Helper()
	l := ledger.New()
	var b bytes.Buffer
	for i := range n {
		e := event.Event{
			ID: fmt.Sprint(i + 1), Source: "/integration/import", Type: "test.imported",
			Subject: fmt.Sprintf("imported/%d", i%17), DataContentType: "application/json",
			Data: fmt.Appendf(nil, `{"line":%d,"text":"some words to make it longer"}`, i+1),
		}
		l.Sent(e)
		line, err := json.Marshal(e)
		harness.Must(t, err)
		b.Write(line)
		b.WriteByte('\n')
	}
	path := filepath.Join(t.TempDir(), "events.ndjson")
	harness.Must(t, os.WriteFile(path, b.Bytes(), 0o600))
	return path, l
}

// acknowledgeAll notes that an import that ended well stored every line.
func acknowledgeAll(l *ledger.Ledger, n int) {
	for i := range n {
		l.Acknowledged(ledger.Key{Source: "/integration/import", ID: fmt.Sprint(i + 1)}, 0, 0)
	}
}

// beginImport starts an import that the caller ends.
func beginImport(t *testing.T, c *cluster.Cluster, path string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(harness.Within(t, 10*time.Minute), c.Edri(), "--server", strings.Join(c.URLs(), ","), "events", "import", path)
	cmd.Stderr = t.Output()
	harness.Must(t, cmd.Start())
	t.Cleanup(func() {
		if cmd.ProcessState == nil {
			_ = cmd.Process.Kill() // the test ended before it
			_ = cmd.Wait()
		}
	})
	return cmd
}

// waitStored waits until the leader's journal holds n events.
func waitStored(t *testing.T, c *cluster.Cluster, n int) {
	t.Helper()
	harness.Must(t, harness.Leader(t, c).WaitPosition(harness.Within(t, time.Minute), uint64(n)))
}

func TestInterruptedImportIsRunAgainWithoutAddingAnythingTwice(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	lines := 30_000
	if harness.Soak() {
		lines = 1_500_000 // more than the deduplication window remembers
	}
	c := harness.Start(t, 3)
	path, l := importFile(t, lines)

	first := beginImport(t, c, path)
	waitStored(t, c, lines/10)
	harness.Must(t, first.Process.Kill())
	_ = first.Wait() // killed

	second := beginImport(t, c, path)
	waitStored(t, c, lines/3)
	victim := harness.Leader(t, c)
	harness.Must(t, victim.Kill())
	if err := second.Wait(); err != nil {
		t.Fatalf("the import over a failover: %v", err)
	}
	harness.Must(t, victim.Start())
	harness.Must(t, victim.WaitReady(harness.Within(t, time.Minute)))

	if err := beginImport(t, c, path).Wait(); err != nil {
		t.Errorf("a further run: %v", err)
	}
	acknowledgeAll(l, lines)
	harness.CheckHistories(t, c, l)
}

func TestBadLinesOfAnImportAreReportedAndTheOthersStored(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 1)
	path, l := importFile(t, 10)
	good, err := os.ReadFile(path)
	harness.Must(t, err)
	lines := strings.SplitAfter(string(good), "\n")
	bad := []string{
		"not json\n",
		`{"specversion":"1.0","id":"x","type":"t"}` + "\n",
		`{"specversion":"1.0","id":"x","source":"/s","type":"t","Bad-Name":"v"}` + "\n",
	}
	mixed := strings.Join(lines[:4], "") + bad[0] + strings.Join(lines[4:8], "") + bad[1] + bad[2] + strings.Join(lines[8:], "")
	harness.Must(t, os.WriteFile(path, []byte(mixed), 0o600))

	got := harness.Edri(t, c.URLs()[0], nil, "events", "import", path)
	if got.Code != 1 {
		t.Errorf("exit code %d, want 1", got.Code)
	}
	for _, want := range []string{"line 5", "line 10", "line 11", "source", "Bad-Name"} {
		if !strings.Contains(got.Stderr+got.Stdout, want) {
			t.Errorf("no %q in the report:\n%s%s", want, got.Stdout, got.Stderr)
		}
	}
	acknowledgeAll(l, 10)
	harness.CheckHistories(t, c, l)

	strict := harness.Edri(t, c.URLs()[0], []byte(mixed), "events", "import", "-", "--producer", "strict", "--strict")
	if strict.Code != 1 || !strings.Contains(strict.Stderr, "line 5") || strings.Contains(strict.Stderr, "line 10") {
		t.Errorf("--strict: exit code %d, want 1 and line 5 alone:\n%s", strict.Code, strict.Stderr)
	}
}

func TestImportFromStandardInputNeedsAProducer(t *testing.T) {
	t.Parallel()
	got := harness.Edri(t, "http://127.0.0.1:1", []byte("{}\n"), "events", "import", "-")
	if got.Code != 2 || !strings.Contains(got.Stderr, "--producer") {
		t.Errorf("exit code %d, want 2 and a word about --producer:\n%s", got.Code, got.Stderr)
	}
}

func TestEmptyImportSucceeds(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 1)
	if got := harness.Edri(t, c.URLs()[0], nil, "events", "import", "-", "--producer", "nothing"); got.Code != 0 {
		t.Errorf("exit code %d, want 0:\n%s", got.Code, got.Stderr)
	}
}
