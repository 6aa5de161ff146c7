package meetings

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ui/sqldb"
)

// updateOrders selects each piece with its key for the bank. A doubled row would get a second key.
const updateOrders = `create table if not exists orders(position integer, id);
	insert into orders select position, id from events
	where type = 'piece.ordered' and position > (select coalesce(max(position), 0) from orders);
	select id, id || '#' || row_number() over (partition by id) from orders order by position`

// sqlFiles books the rows of a read model of 'edri sql --db'.
func sqlFiles() row {
	r := readers()
	r.name = "SQL files"
	r.program = func(s *site) {
		m := &sqlModel{readModel: s.reader, client: s.Client, bank: s.bank, path: filepath.Join(s.TempDir(), "orders.db"), booked: map[string]bool{}}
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
	rows   []sqlOrder
	booked map[string]bool // by key
}

type sqlOrder struct{ piece, key string }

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
		switch event.CodeOf(err) {
		case event.CodeCompacted:
			m.losses.Add(1)
		case event.CodeEpochChanged:
		default:
			return err
		}
		check(os.Truncate(m.path, 0))
	}
}

func (m *sqlModel) update(ctx context.Context) error {
	db, err := sqldb.Open(ctx, m.client, sqldb.Config{Path: m.path})
	if err != nil {
		return err
	}
	defer db.Close()
	if err := db.Run(ctx, updateOrders, m); err != nil {
		return err
	}
	for _, order := range m.rows {
		if m.booked[order.key] {
			continue
		}
		if err := m.bank.book(ctx, order.key, order.piece); err != nil {
			return err
		}
		receipt := (&piece{name: order.piece}).event()
		receipt.Source = "/reader"
		receipt.Type = booked
		if _, err := m.client.Append(ctx, receipts, event.ExpectAny, receipt); err != nil {
			return err
		}
		m.booked[order.key] = true
	}
	return nil
}

func (m *sqlModel) Begin([]sqldb.Column) error {
	m.rows = nil
	return nil
}

func (m *sqlModel) Row(values []any) error {
	m.rows = append(m.rows, sqlOrder{values[0].(string), values[1].(string)})
	return nil
}

func (*sqlModel) End() error { return nil }
