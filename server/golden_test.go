package server

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/workflows"
)

// The folders of testdata are named after versions and have files of them
// (golden_record_test.go): a data directory as a power failure leaves it, whose Raft log is
// ahead of its state; a backup; and that version's own listing of both.

// eachVersion runs a test for each of the folders.
func eachVersion(t *testing.T, test func(t *testing.T, dir string)) {
	dirs, err := filepath.Glob("testdata/[0-9a-f]*") // named by commit
	if err != nil || len(dirs) < 7 {
		t.Fatalf("found the versions %q, error %v", dirs, err)
	}
	for _, dir := range dirs {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			test(t, dir)
		})
	}
}

func TestDataDirectoryOfAReleaseOpensWhole(t *testing.T) {
	t.Parallel()
	eachVersion(t, dataOpensWhole)
}

func dataOpensWhole(t *testing.T, dir string) {
	cfg := single(t)
	unpack(t, dir+"/data.tar.gz", cfg.DataDir)
	want := string(readTestFile(t, dir+"/data.txt"))
	s := start(t, cfg)
	s.get(t, "/readyz", isOK)
	hasContents(t, s, want)
	s.get(t, "/metrics", func(_ int, metrics string) bool { // the cluster's level rises
		return strings.Contains(metrics, fmt.Sprintf("\nedri_feature_level %d\n", core.FeatureLevel))
	})
	hasContents(t, s, want)
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	s = start(t, cfg)
	s.get(t, "/readyz", isOK)
	hasContents(t, s, want)
	finishPacking(t, s)
	finishLevel7(t, s, want)
}

func TestBackupOfAReleaseIsRestored(t *testing.T) {
	t.Parallel()
	eachVersion(t, backupIsRestored)
}

func backupIsRestored(t *testing.T, dir string) {
	cfg := single(t)
	file := filepath.Join(t.TempDir(), "backup.edri")
	if err := os.WriteFile(file, gunzip(t, dir+"/backup.edri.gz"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := backups.Restore(t.Context(), backups.RestoreOptions{Path: file, DataDir: cfg.DataDir, NodeID: cfg.NodeID, RaftAdvertise: cfg.RaftListen}); err != nil {
		t.Fatal(err)
	}
	s := start(t, cfg)
	s.get(t, "/readyz", isOK)
	want := string(readTestFile(t, dir+"/backup.txt"))
	hasContents(t, s, want)
	finishPacking(t, s)
	finishLevel7(t, s, want)
}

// Nothing ends the runs of a copy that is paused: who waits for one is told so.
func TestWaitersOfAPausedCopyAreToldWhy(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	file := filepath.Join(t.TempDir(), "backup.edri")
	if err := os.WriteFile(file, gunzip(t, "testdata/f55ea19/backup.edri.gz"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := backups.Restore(t.Context(), backups.RestoreOptions{Path: file, DataDir: cfg.DataDir, NodeID: cfg.NodeID, RaftAdvertise: cfg.RaftListen, Paused: true}); err != nil {
		t.Fatal(err)
	}
	s := start(t, cfg)
	s.get(t, "/readyz", isOK)
	c, err := client.New(client.Config{Servers: []string{s.URL()}, GiveUpAfter: time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	waiter := c.RunWaiter()
	defer waiter.Close()
	for name, wait := range map[string]func(context.Context, client.RunID) (client.RunOutcome, error){"one": c.WaitRun, "many": waiter.Wait} {
		if o, err := wait(t.Context(), client.RunID{ID: "p-2"}); err == nil || !strings.Contains(err.Error(), "paused after a restore") {
			t.Errorf("wait for %s: %+v, %v", name, o, err)
		}
	}
	if err := c.ResumeCluster(t.Context()); err != nil {
		t.Fatal(err)
	}
	finishPacking(t, s)
}

func hasContents(t *testing.T, s running, want string) {
	t.Helper()
	got := strings.Split(contents(t, s), "\n")
	for _, line := range strings.Split(want, "\n") {
		if len(got) == 0 || got[0] != line {
			t.Fatalf("the contents lack the line\n\t%s\nand go on with\n\t%s", line, strings.Join(got[:min(3, len(got))], "\n\t"))
		}
		got = got[1:]
	}
}

// contents tells all that stays as it is while time passes, the events last.
func contents(t *testing.T, s running) string {
	t.Helper()
	c := clientOf(t, s)
	ctx := t.Context()
	var b strings.Builder
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for k, err := range c.Bucket("stock").List(ctx, "", client.KeyReadOptions{}) {
		ok(err)
		fmt.Fprintf(&b, "key %s at %d: %s\n", k.Key, k.Revision, k.Value)
	}
	for s, err := range c.Subscriptions(ctx, "", client.Linearizable) {
		ok(err)
		fmt.Fprintf(&b, "subscription %s: generation %d, %d pending, %d dead\n", s.Name, s.Generation, s.Pending, s.Dead)
	}
	for d, err := range c.DeadLetters(ctx, "billing", client.Linearizable) {
		ok(err)
		fmt.Fprintf(&b, "dead letter %d after %d attempts\n", d.Position, len(d.Attempts))
	}
	for s, err := range c.Schedules(ctx, "", client.Linearizable) {
		ok(err)
		fmt.Fprintf(&b, "schedule %s: revision %d, paused %v, cron %q, at %v\n", s.Name, s.Revision, s.Paused, s.Spec.Cron, s.Spec.At.UTC())
	}
	for r, err := range c.ListRuns(ctx, `status = "running"`, client.ListOptions{Consistency: client.Linearizable}) {
		ok(err)
		fmt.Fprintf(&b, "run %v of %s: advance %d, attributes %v\n", r.RunID, r.Type, r.Advance, r.Attributes)
	}
	rights, err := c.Access(ctx)
	ok(err)
	for _, r := range rights.Roles {
		if !r.ReadyMade {
			fmt.Fprintf(&b, "role %s: %v\n", r.Name, r.Grants)
		}
	}
	for _, token := range rights.Tokens {
		fmt.Fprintf(&b, "token %s of %s: %v\n", token.ID, token.Name, rights.Bindings["token/"+token.Name])
	}
	for _, k := range rights.Revoked {
		fmt.Fprintf(&b, "revoked key %x of %s\n", k.Key, k.Name)
	}
	types, _, err := c.EventTypes(ctx)
	ok(err)
	for _, typ := range types {
		fmt.Fprintf(&b, "type %s, version %d: %s\n", typ.Name, typ.Number, typ.Definition)
	}
	rules, err := c.RetentionRules(ctx, client.Linearizable)
	ok(err)
	for _, r := range rules {
		fmt.Fprintf(&b, "rule for %s: %v\n", r.StreamPrefix, r.Age)
	}
	story{t, c}.listLevel7(&b)
	p, err := c.Producer(ctx, "import")
	ok(err)
	fmt.Fprintf(&b, "producer import at %d\n", p.Last())
	p.Close()
	for e, err := range c.Read(ctx, client.Query{}) {
		ok(err)
		fmt.Fprintf(&b, "event %d %s@%d %s %s %s, %d bytes %08x\n", e.Position, e.Stream, e.Revision, e.Source, e.ID, e.Type,
			len(e.Data), crc32.ChecksumIEEE(e.Data))
		if e.Actor != "" {
			fmt.Fprintf(&b, "  by %s\n", e.Actor)
		}
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// untilAddress is a workflow that waits for a signal after its first step.
func untilAddress() workflows.Defined {
	return workflows.Define("pack", 1, func(ctx workflows.Context, p parcel) (parcel, error) {
		p, err := packing("take").Do(ctx, p)
		if err != nil {
			return p, err
		}
		to, err := workflows.Signals[string](ctx, "address").Receive(ctx)
		p.Steps = append(p.Steps, to)
		return p, err
	})
}

// work runs the workflow on a worker until stop.
func work(t *testing.T, c *client.Client) (stop func()) {
	t.Helper()
	return workWith(t, c, untilAddress())
}

// workWith runs some workflows on a worker until stop.
func workWith(t *testing.T, c *client.Client, flows ...workflows.Defined) (stop func()) {
	t.Helper()
	r, err := workflows.NewRunner(workflows.Config{Name: "w"}, flows...)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- r.Run(ctx, c) }()
	return func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
}

// finishPacking goes on with the run that waits in the data.
func finishPacking(t *testing.T, s running) {
	t.Helper()
	c := clientOf(t, s)
	defer work(t, c)()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	run := client.RunID{ID: "p-2"}
	if err := c.SignalRun(ctx, run, workflows.Signal{Name: "address", Input: []byte(`"here"`)}); err != nil {
		t.Fatal(err)
	}
	o, err := c.WaitRun(ctx, run)
	if got, want := string(o.Result), `{"item":"lamp","Steps":["take","here"]}`; err != nil || got != want {
		t.Errorf("the run gives %s, %v; want %s", got, err, want)
	}
}

func readTestFile(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func gunzip(t *testing.T, name string) []byte {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(readTestFile(t, name)))
	if err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// unpack writes the files of an archive below a folder. Their zeros become holes: a file of
// the Raft log has 32 MiB.
func unpack(t *testing.T, name, dir string) {
	t.Helper()
	r := tar.NewReader(bytes.NewReader(gunzip(t, name)))
	for h, err := r.Next(); err != io.EOF; h, err = r.Next() {
		if err != nil {
			t.Fatal(err)
		}
		if h.FileInfo().IsDir() {
			continue
		}
		path := filepath.Join(dir, filepath.FromSlash(h.Name))
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := unpackFile(path, r, h.Size); err != nil {
			t.Fatal(err)
		}
	}
}

func unpackFile(path string, r io.Reader, size int64) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	block, zeros := make([]byte, 4096), make([]byte, 4096)
	for at := int64(0); at < size; {
		n, err := io.ReadFull(r, block[:min(4096, size-at)])
		if err == nil && !bytes.Equal(block[:n], zeros[:n]) {
			_, err = f.WriteAt(block[:n], at)
		}
		if err != nil {
			return err
		}
		at += int64(n)
	}
	return errors.Join(f.Truncate(size), f.Close())
}
