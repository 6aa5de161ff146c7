package meetings

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// updateOrders selects each piece with its key for the bank. A doubled row would get a second key.
const updateOrders = `create table if not exists orders(position integer, id);
	insert into orders select position, id from events
	where type = 'piece.ordered' and position > (select coalesce(max(position), 0) from orders);
	select id as piece, id || '#' || row_number() over (partition by id) as key from orders order by position`

// sqlFiles books the rows of a read model of 'edri sql --db'.
func sqlFiles() row {
	r := readers()
	r.name = "SQL files"
	r.prepare = needsCommand
	r.program = func(s *site) {
		m := &sqlModel{readModel: s.reader, client: s.Client, server: s.api, bank: s.bank, path: filepath.Join(s.TempDir(), "orders.db"), booked: map[string]bool{}}
		check(os.WriteFile(m.path, m.file, 0o600))
		s.stops = append(s.stops, s.background(m.follow), func() { m.file = must(os.ReadFile(m.path)) })
	}
	return r
}

type sqlModel struct {
	*readModel
	client *client.Client
	bank   *bank
	path   string
	server string
	booked map[string]bool // by key
}

// follow updates the file after each change of the history. It builds the file again if edri refuses it.
func (m *sqlModel) follow(ctx context.Context) error {
	for seen := event.Position(0); ; <-time.After(20 * time.Millisecond) {
		status, err := m.client.Status(ctx)
		if err == nil && status.LastPosition != seen {
			err = m.update(ctx)
		}
		if err == nil {
			seen = status.LastPosition
			continue
		}
		switch {
		case says(err, "add --allow-gaps"):
			m.losses.Add(1)
		case says(err, "delete the file and build it again"):
		default:
			return err
		}
		check(os.Truncate(m.path, 0))
	}
}

func (m *sqlModel) update(ctx context.Context) error {
	rows, err := edri(ctx, m.server, "sql", "--output", "jsonl", "--db", m.path, updateOrders)
	if err != nil {
		return err
	}
	for row := range strings.Lines(rows) {
		var order struct{ Piece, Key string }
		check(json.Unmarshal([]byte(row), &order))
		if m.booked[order.Key] {
			continue
		}
		if err := m.bank.book(ctx, order.Key, order.Piece); err != nil {
			return err
		}
		receipt := (&piece{name: order.Piece}).event()
		receipt.Source = "/reader"
		receipt.Type = booked
		if _, err := m.client.Append(ctx, receipts, event.ExpectAny, receipt); err != nil {
			return err
		}
		m.booked[order.Key] = true
	}
	return nil
}
