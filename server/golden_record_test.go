package server

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

var recordTo = flag.String("golden.to", "", "write golden files of this version into the folder")

// TestRecordData makes the files of a released version. In a checkout of that version, with
// the files golden*_test.go of today:
//
//	go test ./server -run TestRecordData -golden.to testdata/VERSION
func TestRecordData(t *testing.T) {
	if *recordTo == "" {
		t.Skip("nothing to check: this recorder needs -golden.to")
	}
	if err := os.MkdirAll(*recordTo, 0o755); err != nil {
		t.Fatal(err)
	}
	cfg := single(t)
	cfg.SegmentBytes = 64 << 10 // so that some segments are sealed
	s := start(t, cfg)
	s.get(t, "/readyz", isOK)
	c := clientOf(t, s)
	story{t, c}.tell()
	var backup bytes.Buffer
	if err := c.Backup(t.Context(), client.BackupOptions{}, func() (io.Writer, error) { backup.Reset(); return &backup, nil }); err != nil {
		t.Fatal(err)
	}
	writeFile(t, "backup.edri.gz", pack(t, backup.Bytes()))
	writeFile(t, "backup.txt", []byte(contents(t, s)))
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	// From here on the state on disk stays behind the Raft log, and the files can be copied.
	cfg.FlushInterval = time.Hour
	s = start(t, cfg)
	s.get(t, "/readyz", isOK)
	story{t, clientOf(t, s)}.goOn()
	writeFile(t, "data.txt", []byte(contents(t, s)))
	if err := os.RemoveAll(filepath.Join(cfg.DataDir, "admin.sock")); err != nil { // an archive holds no socket
		t.Fatal(err)
	}
	writeFile(t, "data.tar.gz", pack(t, archive(t, cfg.DataDir)))
}

// story makes the history that the files hold.
type story struct {
	*testing.T
	c *client.Client
}

func (s story) ok(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s story) append(stream string, n int, typ string) {
	s.Helper()
	e := event.Event{
		ID: fmt.Sprint(n), Source: "/" + stream, Type: typ, DataContentType: "application/json",
		Data: fmt.Appendf(nil, `{"n":%d,"text":%q}`, n, strings.Repeat("golden ", 500)),
	}
	_, err := s.c.Append(s.Context(), stream, event.ExpectAny, e)
	s.ok(err)
}

func (s story) tell() {
	ctx := s.Context()
	far := time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := range 60 {
		s.append(fmt.Sprint("orders/", i%3), i, "order.placed")
	}
	s.ok(s.c.PurgeStream(ctx, "orders/1", 3))

	s.ok(s.c.Subscribe(ctx, event.Subscription{Name: "billing", MaxDeliver: 5}, managers.Start{First: true}))
	s.consume(12)

	_, err := s.c.CreateBucket(ctx, "stock", client.BucketConfig{})
	s.ok(err)
	for _, key := range []string{"lamp", "chair", "table"} {
		_, err := s.c.Bucket("stock").Put(ctx, key, []byte("7"), client.PutOptions{})
		s.ok(err)
	}
	_, err = s.c.Bucket("stock").Delete(ctx, "chair", client.DeleteOptions{})
	s.ok(err)

	action := client.ScheduleAction{Stream: "nights", Event: event.Event{Source: "/clock", Type: "night"}}
	_, err = s.c.CreateSchedule(ctx, "nightly", client.ScheduleSpec{Cron: "0 3 * * *", Zone: "Europe/Berlin", Action: action})
	s.ok(err)
	_, err = s.c.PauseSchedule(ctx, "nightly", "for good")
	s.ok(err)
	_, err = s.c.CreateSchedule(ctx, "once", client.ScheduleSpec{At: far, Action: action})
	s.ok(err)
	_, err = s.c.Send(ctx, "questions", event.Event{ID: "q-1", Source: "/q", Type: "question"}, client.CallOptions{Timeout: 30 * 24 * time.Hour})
	s.ok(err)

	p, err := s.c.Producer(ctx, "import")
	s.ok(err)
	pending, err := p.Commit(ctx, 1, 10, true, []client.Op{client.AppendOp("imported", event.ExpectAny, event.Event{ID: "1", Source: "/file", Type: "line"})})
	s.ok(err)
	_, err = pending.Wait(ctx)
	s.ok(err)
	p.Close()
	s.runs()
	s.rightsAndTypes()
	s.level7()
	s.erase()
}

// rightsAndTypes defines a role, a token and an event type, and appends by them.
func (s story) rightsAndTypes() {
	ctx := s.Context()
	grant := client.Grant{May: []string{"append", "read"}, Names: map[string][]string{"streams": {"parcels/*"}}}
	s.ok(s.c.SetRole(ctx, client.Role{Name: "packer", Grants: []client.Grant{grant}}))
	s.ok(s.c.BindRole(ctx, "token/desk", "packer"))
	token, err := s.c.CreateToken(ctx, "desk", time.Time{})
	s.ok(err)
	s.ok(s.c.RevokeKey(ctx, [32]byte{7}, "lost"))
	_, err = s.c.ApplyTypes(ctx, []byte(goldenTypes), client.ApplyTypesOptions{Name: "types.yaml"})
	s.ok(err)

	desk, err := client.New(client.Config{Servers: s.c.Servers(), Token: func(context.Context) (string, error) { return token, nil }})
	s.ok(err)
	defer desk.Close()
	story{s.T, desk}.append("parcels/1", 1, "parcel.sent")
}

const goldenTypes = `set: shop
types:
  parcel.sent:
    data: {$ref: "#/schemas/Parcel"}
closed: [parcel.]
schemas:
  Parcel: {type: object, required: [n], properties: {n: {type: integer}}}
`

// erase sets a rule of retention, and leaves segments that are packed and have holes.
func (s story) erase() {
	ctx := s.Context()
	_, err := s.c.SetRetentionRule(ctx, client.RetentionRule{StreamPrefix: "clicks/", Age: 200 * 365 * 24 * time.Hour})
	s.ok(err)
	position, err := s.c.Erase(ctx)
	s.ok(err)
	s.ok(s.c.WaitErased(ctx, position, func([]string) {}))
	time.Sleep(3 * time.Second) // a node looks for segments to pack once a second, and tells nobody
}

// consume handles some events, and gives one of them up and one back.
func (s story) consume(n int) {
	ctx, cancel := context.WithCancel(s.Context())
	defer cancel()
	handled := 0
	s.ok(s.c.Consume(ctx, "billing", managers.Consumer{Handle: func(context.Context, managers.Delivery) managers.Settlement {
		if handled++; handled == n {
			cancel()
		}
		switch handled {
		case 4:
			return managers.Settlement{Verb: managers.Park, Reason: "no"}
		case 6:
			return managers.Settlement{Verb: managers.Nak, Reason: "later", Delay: time.Hour}
		}
		return managers.Settlement{Verb: managers.Ack}
	}}))
}

// runs completes a run and lets another wait.
func (s story) runs() {
	defer work(s.T, s.c)()
	ctx, cancel := context.WithTimeout(s.Context(), time.Minute)
	defer cancel()
	s.ok(s.c.Define(ctx, workflows.Definition{Name: "pack", Version: 1}))
	for _, id := range []string{"p-1", "p-2"} {
		_, _, err := s.c.StartRun(ctx, workflows.Start{ID: id, Type: "pack", Input: []byte(`{"item":"lamp"}`)})
		s.ok(err)
	}
	s.ok(s.c.SignalRun(ctx, client.RunID{ID: "p-1"}, workflows.Signal{Name: "address", Input: []byte(`"there"`)}))
	_, err := s.c.WaitRun(ctx, client.RunID{ID: "p-1"})
	s.ok(err)
	for r := (client.Run{Busy: true}); r.Busy; {
		r, err = s.c.Run(ctx, client.RunID{ID: "p-2"}, client.Linearizable)
		s.ok(err)
	}
}

// goOn changes some of it again.
func (s story) goOn() {
	ctx := s.Context()
	for i := range 10 {
		s.append("orders/4", i, "order.placed")
	}
	_, err := s.c.Bucket("stock").Put(ctx, "lamp", []byte("6"), client.PutOptions{})
	s.ok(err)
	s.consume(3)
	_, err = s.c.ResumeSchedule(ctx, "nightly")
	s.ok(err)
	_, err = s.c.PauseSchedule(ctx, "nightly", "again")
	s.ok(err)
	s.goOnAtLevel7()
}

func writeFile(t *testing.T, name string, b []byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(*recordTo, name), b, 0o644); err != nil {
		t.Fatal(err)
	}
}

func pack(t *testing.T, b []byte) []byte {
	t.Helper()
	var packed bytes.Buffer
	z, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	_, writing := z.Write(b)
	if err := errors.Join(err, writing, z.Close()); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

func archive(t *testing.T, dir string) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	if err := errors.Join(w.AddFS(os.DirFS(dir)), w.Close()); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}
