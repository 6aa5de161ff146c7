package meetings

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

func TestAnOldWorkerNarrowsNoFilterInSilence(t *testing.T) {
	slow.Test(t)
	for _, language := range []struct {
		name    string
		prepare func(*testing.T)
		start   func(*site) (stop func())
	}{
		{"Go", nil, booksInGo},
		{"Python", runsInPython().prepare, func(s *site) func() { return s.process("python3", "testdata/books.py") }},
		{"TypeScript", runsInTypeScript().prepare, func(s *site) func() { return s.process("node", filepath.Join(scratch, "books.mjs")) }},
	} {
		t.Run(language.name, func(t *testing.T) {
			r := deliveries(language.name)
			r.prepare = language.prepare
			meet(t, r, column{"old worker", func(s *site) { s.restartOldWorker(language.start) }})
		})
	}
}

func booksInGo(s *site) (stop func()) {
	m := must(managers.New("books", managers.Config{Grace: grace, Logger: quiet}))
	for _, typ := range []string{"paid", "refunded"}[:s.version+1] {
		managers.Handle(m, typ, func(context.Context, any) (managers.Effects, error) { return managers.Effects{}, nil })
	}
	return s.background(func(ctx context.Context) error { return m.Run(ctx, s.Client) })
}

// restartOldWorker lets version 0 run for a moment beside version 1.
func (s *site) restartOldWorker(start func(*site) (stop func())) {
	awaitMembers := func(n int) {
		s.await("the members", func() bool {
			books, err := s.Subscription(s.ctx, "books", client.Linearizable)
			return err == nil && books.Members == n
		})
	}
	s.version = 1
	defer start(s)()
	awaitMembers(1)
	s.version = 0
	stopOld := start(s)
	awaitMembers(2)
	stopOld()
	for range 3 {
		must(s.Commit(s.ctx, client.AppendOp("refunds", event.ExpectAny, event.Event{Source: "/shop", Type: "refunded"})))
	}
	s.await("the alarm", func() bool {
		return strings.Contains(strings.Join(must(s.Status(s.ctx)).Alarms, "\n"), `subscription "books" skips 3 events`)
	})
}
