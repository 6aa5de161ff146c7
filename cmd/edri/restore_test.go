package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/server"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/virtual"
	"github.com/edri-io/edri/workflows"
)

// restorable is a cluster of one that keeps its address across restores.
type restorable struct {
	*testing.T
	address, raft string
	stop          func()
	settings      map[string]string // of the node, besides its name and addresses
	clock         *virtual.Clock    // may be nil
	log           transcript        // of the node and the managers
}

// transcript collects the output of several goroutines.
type transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (t *transcript) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.Write(p)
}

func (t *transcript) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.String()
}

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func emptyMachine(t *testing.T) *restorable {
	return &restorable{T: t, address: sure(freeport.Address()), raft: sure(freeport.Address()), stop: func() {}}
}

func newRestorable(t *testing.T) *restorable {
	t.Parallel()
	r := emptyMachine(t)
	r.start(t.TempDir())
	return r
}

// newRestorableWithOlderRuns returns a cluster whose runs have the rules of release 0.6.
func newRestorableWithOlderRuns(t *testing.T) *restorable {
	t.Parallel()
	r := emptyMachine(t)
	r.clock = new(virtual.Clock)
	r.start(t.TempDir())
	for !r.clock.Ready() {
		r.awaits(exitOK, "cluster ready")
	}
	r.clock.BeginRunsWith(replayrules.HashedIDs)
	return r
}

func (r *restorable) start(dir string) {
	preset := map[string]string{
		"node-id": "n1", "peers": "n1=" + r.raft, "data-dir": dir, "listen": r.address, "raft-listen": r.raft, "push-allow": "127.0.0.1",
	}
	maps.Copy(preset, r.settings)
	loaded := sure(config.Load(config.Sources{Preset: preset}))
	exit := func(code int) { r.Errorf("the node asks for exit code %d", code) }
	s := sure(server.New(loaded.Config, server.Options{Logger: slog.New(slog.NewTextHandler(&r.log, nil)), Exit: exit, Virtual: r.clock}))
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	r.stop = sync.OnceFunc(func() { cancel(); <-ended })
	r.Cleanup(r.stop)
	r.awaits(exitOK, "cluster status", "leader", "  yes\n")
}

func (r *restorable) try(stdin io.Reader, command string) (string, int) {
	var out transcript
	env := func(name string) (string, bool) {
		value, ok := map[string]string{"EDRI_URL": r.address}[name]
		return value, ok
	}
	code := run(r.Context(), strings.Fields(command), env, stdin, &out, &out)
	return out.String(), code
}

func containsAll(text string, parts []string) bool {
	for _, part := range parts {
		if !strings.Contains(text, part) {
			return false
		}
	}
	return true
}

func (r *restorable) says(want int, command string, parts ...string) string {
	r.Helper()
	out, code := r.try(nil, command)
	if code != want || !containsAll(out, parts) {
		r.Fatalf("%s: exit code %d, want %d and %q:\n%s", command, code, want, parts, out)
	}
	return out
}

func (r *restorable) awaits(want int, command string, parts ...string) {
	r.Helper()
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); <-time.After(20 * time.Millisecond) {
		if out, code := r.try(nil, command); code == want && containsAll(out, parts) {
			return
		}
	}
	r.says(want, command, parts...)
}

func (r *restorable) backup() string {
	file := filepath.Join(r.TempDir(), "backup.edri")
	r.says(exitOK, "backup --quiet "+file)
	return file
}

func (r *restorable) restoreInto(dir, args string) string {
	return fmt.Sprintf("restore --quiet --node-id n1 --raft-advertise %s --data-dir %s %s", r.raft, dir, args)
}

// restore replaces the node. The command must say the parts.
func (r *restorable) restore(args string, parts ...string) {
	r.Helper()
	r.stop()
	dir := r.TempDir()
	r.says(exitOK, r.restoreInto(dir, args), parts...)
	r.start(dir)
}

func (r *restorable) client(log io.Writer) *client.Client {
	c := sure(client.New(client.Config{Servers: []string{r.address}, Logger: slog.New(slog.NewTextHandler(log, nil))}))
	r.Cleanup(func() { c.Close() })
	return c
}

func (r *restorable) startRuns(ids ...string) {
	order := workflows.Define("order", 1, func(workflows.Context, int) (int, error) { return 0, nil })
	c := r.client(io.Discard)
	for _, id := range ids {
		sure(order.Start(r.Context(), c, 1, workflows.StartOptions{ID: id}))
	}
}

func TestARestoreAndTheStatusNameAllThatWaitsUntilAPersonDecides(t *testing.T) {
	slow.Test(t)
	r, hq := newRestorable(t), emptyMachine(t)
	hq.start(t.TempDir())
	for _, name := range []string{"bills", "mails"} {
		r.says(exitOK, "subscriptions create "+name+" --from now --type order --push http://"+hq.address+"/hook")
	}
	r.says(exitOK, "links create hq --send sale --to "+hq.address)
	r.restore(r.backup()+" --paused", "edri cluster resume", "subscriptions resume bills", "subscriptions resume mails", "links resume hq",
		"deleted tokens", "old passwords", "ended logins", "May repeat",
		"keep their effect ids", "under another id", "gets that call's id", "refunds are forgotten")
	const check = "cluster status --check"
	r.awaits(exitAlarm, check, "4 alarms", "paused after a restore", `"bills"`, `"mails"`, "link hq")
	for i, decision := range []string{"cluster resume", "subscriptions resume bills", "subscriptions pause mails"} {
		r.says(exitOK, decision)
		r.awaits(exitAlarm, check, fmt.Sprint(3-i, " alarm"), "link hq")
	}
	r.says(exitOK, "links pause hq")
	r.awaits(exitOK, check)
}

func TestAnOriginalAndItsCopyFailTheCheck(t *testing.T) {
	slow.Test(t)
	original, copied := newRestorable(t), emptyMachine(t)
	copied.restore(original.backup())
	original.awaits(exitOK, "cluster status --check")
	copied.awaits(exitOK, "cluster status --check")
	for _, output := range []string{"text", "json"} {
		original.says(exitAlarm, "cluster status --check -o "+output+" --server "+original.address+","+copied.address, "2 separate clusters")
	}
}

func TestANewSiteIsAnotherClusterAndHasNoOpenRuns(t *testing.T) {
	slow.Test(t)
	r, clone := newRestorable(t), emptyMachine(t)
	r.startRuns("order-7")
	dir := t.TempDir()
	clone.says(exitConflict, clone.restoreInto(dir, r.backup()+" --new-site"), "open runs", "order-7")
	r.says(exitOK, "workflow terminate order-7")
	clone.says(exitOK, clone.restoreInto(dir, r.backup()+" --new-site"), "other effect ids")
	clone.start(dir)
	clone.says(exitOK, "links create hq --send sale --to "+r.address) // a mere copy is refused
	clone.says(exitOK, "events append --source /clone --type sale --stream sales")
	r.awaits(exitOK, "events query --type sale -o jsonl", "/clone")
}

func TestAnImportAcrossARestoreNamesTheLostLines(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	lines := func(first, last int) (text string) {
		for i := first; i <= last; i++ {
			text += fmt.Sprintf(`{"specversion":"1.0","id":"line-%d","source":"/feed","type":"sale"}`+"\n", i)
		}
		return text
	}
	for name, last := range map[string]int{"more lines come": 9, "the input ends": 6} {
		t.Run(name, func(t *testing.T) {
			const command = "events import - --producer feed"
			r := newRestorable(t)
			input, feed := io.Pipe()
			defer feed.Close()
			var importing sync.WaitGroup
			var out string
			var code int
			importing.Go(func() { out, code = r.try(input, command) })
			sure(io.WriteString(feed, lines(1, 3)))
			r.awaits(exitOK, "events query -o jsonl", "line-3")
			backup := r.backup()
			sure(io.WriteString(feed, lines(4, 6)))
			r.awaits(exitOK, "events query -o jsonl", "line-6")
			r.restore(backup)
			sure(io.WriteString(feed, lines(7, last)))
			feed.Close()
			importing.Wait()
			if code == exitOK || !containsAll(out, []string{"lacks lines 4 to ", "moved to another epoch"}) {
				t.Errorf("exit code %d:\n%s", code, out)
			}
			if out, _ := r.try(strings.NewReader(lines(1, 9)), command); !strings.Contains(out, "stored 6, duplicates 0, skipped 3") {
				t.Errorf("the second import says: %s", out)
			}
		})
	}
}
