package meetings

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// readModel follows the orders, and keeps its cursor outside edri. Its keys are the events' own ids.
type readModel struct {
	cursor string
	file   []byte // of the row "SQL files", while its program is stopped
	// losses counts how often edri has said that events are missing.
	losses atomic.Uint64
}

func (m *readModel) clone() *readModel { return &readModel{cursor: m.cursor, file: m.file} }

func readers() row {
	r := deliveries("readers")
	r.define = func(*site) {}
	r.remove = func(s *site) { must(s.PurgeStreams(s.ctx, orders)) }
	r.program = func(s *site) {
		m, c, b := s.reader, s.Client, s.bank
		s.stops = append(s.stops, s.background(func(ctx context.Context) error { return m.follow(ctx, c, b) }))
	}
	r.order = func(s *site, p *piece) {
		must(s.Append(s.ctx, orders, event.ExpectAny, p.event()))
		before := s.reader.losses.Load()
		p.outcome = func(s *site) error {
			if s.reader.losses.Load() > before {
				return event.Errorf(event.CodeCompacted, "events are missing")
			}
			return nil
		}
	}
	const why = "edri keeps no progress of a reader"
	r.senseless = map[string]string{"retry": why, "reset": why}
	return r
}

// follow begins again from the start if edri refuses its cursor.
func (m *readModel) follow(ctx context.Context, c *client.Client, b *bank) error {
	for {
		err := m.read(ctx, c, b)
		switch event.CodeOf(err) {
		case event.CodeCompacted:
			m.losses.Add(1)
		case event.CodeEpochChanged:
		default:
			return err
		}
		m.cursor = ""
	}
}

func (m *readModel) read(ctx context.Context, c *client.Client, b *bank) error {
	q := client.Query{Stream: orders, Cursor: m.cursor}
	if q.Cursor == "" {
		q.Since = time.Unix(1, 0) // the oldest event that is left
	}
	tail := c.OpenTail(ctx, q)
	defer tail.Close()
	tail.OnWarning(func(string) { m.losses.Add(1) })
	for tail.Next() {
		e := tail.Event()
		if err := b.book(ctx, e.ID, e.ID); err != nil {
			return err
		}
		receipt := event.Event{ID: e.ID, Source: "/reader", Type: booked, DataContentType: e.DataContentType, Data: e.Data}
		if _, err := c.Append(ctx, receipts, event.ExpectAny, receipt); err != nil {
			return err
		}
		m.cursor = tail.Cursor()
	}
	return tail.Err()
}
