package export

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/server/servertest"
)

var errKilled = errors.New("killed")

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// lake is a client and a destination.
type lake struct {
	*testing.T
	*client.Client
	objects.Store
	ctx context.Context
	dir string
}

func setup(t *testing.T) lake {
	t.Parallel()
	return lake{T: t, ctx: t.Context()}.connect(servertest.Node(t, nil), "").empty()
}

func (l lake) connect(url, token string) lake {
	cfg := client.Config{Servers: []string{url}, Logger: slog.New(slog.DiscardHandler)}
	if token != "" {
		cfg.Token = func(context.Context) (string, error) { return token, nil }
	}
	c := must(client.New(cfg))
	l.Cleanup(func() { c.Close() })
	l.Client = c
	return l
}

func (l lake) empty() lake {
	l.dir = filepath.Join(l.TempDir(), "lake")
	l.Store = must(objects.Open(l.dir, objects.S3Config{}))
	return l
}

func (l lake) append(stream string, count, size int) {
	for range count {
		e := event.Event{ID: rand.Text(), Source: "/shop", Type: "order.placed", Data: []byte(`"` + strings.Repeat("x", size) + `"`)}
		must(l.Append(l.ctx, stream, event.ExpectAny, e))
	}
}

func (l lake) export(cfg Config) error {
	cfg.Wrote = func(File) error { return nil }
	if cfg.Warn == nil {
		cfg.Warn = func(string) {}
	}
	_, err := Run(l.ctx, l.Client, l.Store, cfg)
	return err
}

func (l lake) wantExport(cfg Config, want error) {
	l.Helper()
	if err := l.export(cfg); !errors.Is(err, want) {
		l.Fatalf("the export returned %v, want %v", err, want)
	}
}

// follow runs a follower. wait returns its error.
func (l lake) follow(cfg Config) (interrupt func(), wait func() error) {
	ctx, cancel := context.WithCancel(l.ctx)
	l.ctx = ctx
	cfg.Follow = true
	ended := make(chan error, 1)
	go func() { ended <- l.export(cfg) }()
	wait = sync.OnceValue(func() error { return <-ended })
	l.Cleanup(func() { _ = wait() })
	return cancel, wait
}

func (l lake) files() []string { return must(filepath.Glob(filepath.Join(l.dir, "*", "*.parquet"))) }

// exported returns the sorted positions in all files.
func (l lake) exported() (positions []event.Position) {
	type positionOnly struct {
		Position int64 `parquet:"position"`
	}
	for _, name := range l.files() {
		for _, row := range must(parquet.ReadFile[positionOnly](name)) {
			positions = append(positions, event.Position(row.Position))
		}
	}
	slices.Sort(positions)
	return positions
}

func (l lake) want(positions ...event.Position) {
	l.Helper()
	got := l.exported()
	if !slices.Equal(got, positions) {
		l.Fatalf("the files have the positions %v, want %v\n%s", got, positions, strings.Join(l.files(), "\n"))
	}
}

func (l lake) await(what string, done func() bool) {
	l.Helper()
	deadline := time.Now().Add(3 * time.Minute)
	for !done() {
		if time.Now().After(deadline) {
			l.Fatalf("waited in vain for %s", what)
		}
		<-time.After(20 * time.Millisecond)
	}
}

func (l lake) awaitRows(count int) {
	l.Helper()
	l.await("the rows", func() bool { return len(l.exported()) >= count })
}

func (l lake) checkpoint() checkpoint { return must((&checkpoints{store: l.Store}).load(l.ctx)) }

func (l lake) write(name, text string) {
	check(os.WriteFile(filepath.Join(l.dir, name), []byte(text), 0o600))
}

// hooked passes each call of a store through a function, which may also make the call later or never.
type hooked struct {
	objects.Store
	hook func(name string, call func() error) error
}

func (l lake) hooked(hook func(name string, call func() error) error) lake {
	l.Store = hooked{l.Store, hook}
	return l
}

func (h hooked) Put(ctx context.Context, name string, content io.ReaderAt, size int64) error {
	data := must(io.ReadAll(io.NewSectionReader(content, 0, size)))
	return h.hook(name, func() error { return h.Store.Put(ctx, name, bytes.NewReader(data), size) })
}

func (h hooked) List(ctx context.Context, folder string) ([]objects.Object, error) {
	var list []objects.Object
	err := h.hook(folder, func() (err error) {
		list, err = h.Store.List(ctx, folder)
		return err
	})
	return list, err
}

func (h hooked) Delete(ctx context.Context, name string) error {
	return h.hook(name, func() error { return h.Store.Delete(ctx, name) })
}
