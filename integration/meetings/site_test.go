package meetings

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/backups"
)

// A piece is ordered in the stream orders. Whoever books it commits a receipt.
const (
	orders   = "orders"
	ordered  = "piece.ordered"
	receipts = "receipts"
	booked   = "piece.booked"
)

// piece is one piece of work.
type piece struct {
	name   string
	made   time.Time
	want   int            // bookings
	after  event.Position // the site's last position before the order
	tunnel event.Position // its id, if the piece is a tunnel
	// atRisk says that a column may destroy the piece, and told how a person learned of that.
	atRisk bool
	told   string
	// outcome returns the error that the piece's caller gets, if it has a caller.
	outcome func(*site) error
}

func (p *piece) json() []byte { return []byte(strconv.Quote(p.name)) }

func (p *piece) event() event.Event {
	return event.Event{ID: p.name, Source: "/shop", Type: ordered, DataContentType: "application/json", Data: p.json()}
}

// site is a cluster with the program of the world's row.
type site struct {
	*node
	name    string
	version int      // of the program's code
	stops   []func() // end the program; empty: it does not run
	open    []*piece // not known to be finished
	reader  *readModel
	lake    *lake
	// received are the pieces that came as webhooks.
	received []*piece
	// values are all values that the key of the row "past values" has had.
	values []client.KeyEntry
}

func (w *world) newSite(level uint32) *site {
	w.sites++
	s := &site{node: w.newNode(), name: fmt.Sprint("site", w.sites), reader: &readModel{}}
	s.level = level
	s.startNode()
	w.row.define(s)
	s.startProgram()
	return s
}

func (s *site) startProgram() { s.row.program(s) }

func (s *site) stopProgram() {
	for _, stop := range s.stops {
		stop()
	}
	s.stops = nil
}

// order orders a new piece. before can tell the bank how to answer it.
func (s *site) order(state string, before ...func(piece string)) *piece {
	p := &piece{name: fmt.Sprint(state, "-", len(s.pieces)+1), made: s.now(), want: 1, after: s.last()}
	s.pieces = append(s.pieces, p)
	s.open = append(s.open, p)
	for _, prepare := range before {
		prepare(p.name)
	}
	s.row.order(s, p)
	return p
}

// work has two new pieces done, and all open pieces.
func (s *site) work(state string) {
	s.order(state)
	s.order(state)
	s.finish()
}

// interrupt stops the program. It leaves a piece that the bank has booked without an answer, and a
// piece that has not begun.
func (s *site) interrupt() {
	begun := s.order("begun", s.bank.delay)
	s.await("the booking of "+begun.name, func() bool { return s.bank.count(begun.name) > 0 })
	if s.row.disturb != nil {
		s.row.disturb(s)
	}
	s.stopProgram()
	s.order("waiting")
}

// goOn starts the program after an interruption.
func (s *site) goOn(state string) {
	s.bank.answerAll()
	s.startProgram()
	s.work(state)
}

// risk allows edri to lose the open pieces, if it tells a person.
func (s *site) risk() {
	for _, p := range s.open {
		p.atRisk = true
	}
}

// finish waits until each open piece has its receipt, or a person was told of its loss.
func (s *site) finish() {
	for _, p := range s.open {
		s.await("the receipt of "+p.name, func() bool {
			if p.atRisk {
				p.told = s.notice(p)
			}
			return p.told != "" || s.receiptsOf(p) >= p.want
		})
	}
	for _, p := range s.open {
		if got := s.receiptsOf(p); got > p.want {
			s.Errorf("%s has %d receipts inside edri, want %d", p.name, got, p.want)
		}
	}
	s.open = nil
}

// booker returns the cluster whose program calls the bank.
func (s *site) booker() *node {
	if s.headquarters != nil {
		return s.headquarters
	}
	return s.node
}

func (s *site) receiptsOf(p *piece) (n int) {
	for _, e := range s.booker().events(client.Query{Type: booked}) {
		if slices.Equal(e.Data, p.json()) {
			n++
		}
	}
	return n
}

// notice returns how a person was told of a loss since a piece was ordered, or "".
func (s *site) notice(p *piece) string {
	if p.outcome != nil {
		if err := p.outcome(s); err != nil {
			return err.Error()
		}
	}
	for _, e := range s.events(client.Query{TypePrefix: "edri.", From: p.after + 1}) {
		if e.Type == "edri.subscription.lost" || e.Type == "edri.link.gap" {
			return e.Type
		}
	}
	return ""
}

// save takes a backup, and returns a function that makes a site of it.
func (s *site) save() (restore func() *site) {
	return s.saveAs(backups.RestoreOptions{Path: s.backUp()})
}

// saveAs notes the site's open work, and returns a function that restores the site.
func (s *site) saveAs(from backups.RestoreOptions) (restore func() *site) {
	open := slices.Clone(s.open)
	values := slices.Clone(s.values)
	received := slices.Clone(s.received)
	return func() *site {
		restored := &site{node: s.restoreNode(from), name: s.name, version: s.version, open: open, reader: s.reader.clone(), received: received}
		restored.values = values
		restored.lake = s.lake.clone(s.T)
		restored.startNode()
		return restored
	}
}
