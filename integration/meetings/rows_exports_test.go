package meetings

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// lake is a folder with exports of the orders. Its owner follows the advice in the export's errors.
type lake struct {
	dir    string
	number int // names the destination in use
	from   event.Position
}

type exportedRow struct {
	ID   string `parquet:"id"`
	Data string `parquet:"data,optional"`
}

func (l *lake) clone(t *testing.T) *lake {
	if l == nil {
		return nil
	}
	copied := &lake{t.TempDir(), l.number, l.from}
	check(os.CopyFS(copied.dir, os.DirFS(l.dir)))
	return copied
}

// In exports, the program books the rows of Parquet files.
func exports() row {
	r := readers()
	r.name = "exports"
	r.prepare = needsCommand
	r.define = func(s *site) { s.lake = &lake{dir: s.TempDir()} }
	r.remove = func(s *site) {
		for hold := range s.Subscriptions(s.ctx, "export-", client.Linearizable) {
			check(s.DeleteSubscription(s.ctx, hold.Name))
		}
	}
	r.program = func(s *site) {
		l, m, c, b := s.lake, s.reader, s.Client, s.bank
		server := s.api
		s.stops = append(s.stops,
			s.background(func(ctx context.Context) error { return l.follow(ctx, server, m) }),
			s.background(func(ctx context.Context) error { return l.book(ctx, c, b) }))
	}
	const why = "an export writes each event once, and never gives one up"
	r.senseless = map[string]string{"retry": why, "reset": why, "deploy": "an export has no code of a user"}
	return r
}

// The beginnings of the export's errors.
const (
	exportGap      = "the export would have a gap"
	exportRestored = "a restore has lost exported events"
	exportMismatch = "the destination has another export"
)

func (l *lake) export(ctx context.Context, server string, flags ...string) error {
	args := []string{"events", "export", filepath.Join(l.dir, strconv.Itoa(l.number)), "--stream", orders}
	if l.from > 0 {
		args = append(args, "--from", fmt.Sprint(l.from))
	}
	_, err := edri(ctx, server, append(args, flags...)...)
	return err
}

func (l *lake) follow(ctx context.Context, server string, m *readModel) error {
	flags := []string{"--follow", "--every", "50ms"}
	for {
		err := l.export(ctx, server, flags...)
		switch {
		case says(err, exportGap):
			m.losses.Add(1)
			flags = append(flags, "--allow-gaps")
		case says(err, exportRestored):
			_, from, _ := strings.Cut(err.Error(), "--from ")
			l.from = event.Position(must(strconv.Atoi(from)))
			l.number++
		default:
			return err
		}
	}
}

func (l *lake) files() []string {
	return must(filepath.Glob(filepath.Join(l.dir, "*", "*", "*.parquet")))
}

func (l *lake) book(ctx context.Context, c *client.Client, b *bank) error {
	done := map[string]bool{} // files and ids
	for ; ctx.Err() == nil; <-time.After(20 * time.Millisecond) {
		for _, file := range l.files() {
			if done[file] {
				continue
			}
			done[file] = true
			for _, row := range must(parquet.ReadFile[exportedRow](file)) {
				if done[row.ID] {
					return fmt.Errorf("%s repeats %s", file, row.ID)
				}
				done[row.ID] = true
				if err := row.book(ctx, c, b); err != nil {
					return err
				}
			}
		}
	}
	return ctx.Err()
}

func (r exportedRow) book(ctx context.Context, c *client.Client, b *bank) error {
	if err := b.book(ctx, r.ID, r.ID); err != nil {
		return err
	}
	_, err := c.Append(ctx, receipts, event.ExpectAny, event.Event{ID: r.ID, Source: "/lake", Type: booked, Data: []byte(r.Data)})
	return err
}

func TestAnExportMeetsMidnightAndOtherHistories(t *testing.T) {
	slow.Test(t)
	r := readers()
	r.prepare = needsCommand
	meet(t, r, column{"export", func(s *site) {
		l := &lake{dir: s.TempDir()}
		want := func(from *site, want string, rows int) {
			t.Helper()
			err := l.export(s.ctx, from.api)
			got := 0
			for _, file := range l.files() {
				got += len(must(parquet.ReadFile[exportedRow](file)))
			}
			if (err == nil) != (want == "") || err != nil && !says(err, want) || got != rows {
				t.Fatalf("got %v and %d rows, want %q and %d", err, got, want, rows)
			}
		}
		s.stopProgram()
		s.outage(day)
		s.goOn("tomorrow")
		s.stopProgram()
		restore := s.save()
		for i := range 10 { // the export looks at these positions, and the restore gives them to orders
			must(s.Append(s.ctx, "other", event.ExpectAny, event.Event{ID: strconv.Itoa(i), Source: "/other", Type: "other"}))
		}
		want(s, "", 4)
		for _, e := range s.events(client.Query{Stream: orders}) {
			must(os.Stat(filepath.Join(l.dir, "0", "day="+e.Stamp.UTC().Format(time.DateOnly))))
		}
		restored := restore()
		restored.goOn("new")
		want(restored, "", 6)
		want(s, exportRestored, 6)
		want(s.newSite(s.level), exportMismatch, 6)
	}})
}
