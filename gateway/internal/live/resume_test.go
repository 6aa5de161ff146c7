package live

import (
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// The resumes that users of other event streams have reported as broken.
func TestClientsGoOnAfterTheirLastEvent(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newSite(t, Config{Memory: 100 * entryBytes})
	orders := s.url + "/?stream=orders"
	r := follow(t, orders, "")
	if _, err := ParseID(r.beginning()); err != nil {
		t.Fatalf("a client has no id before its first event: %v", err)
	}
	start := r.last
	s.append("orders", 1, 3)
	s.append("others", 1, 3)
	r.wantNumbers(1, 3)
	r.conn.Close()

	t.Run("events between two connections", func(t *testing.T) {
		last := s.append("orders", 4, 2)
		r := follow(t, orders, r.last)
		r.wantNumbers(4, 5)
		if r.last != last.String() {
			t.Errorf("got id %s, want %s", r.last, last)
		}
	})
	t.Run("without the header, by the parameter", func(t *testing.T) {
		follow(t, orders+"&last="+start, "").wantNumbers(1, 5)
	})
	t.Run("after more than 10,000 events", func(t *testing.T) {
		s.append("orders", 6, 10_500)
		r := follow(t, orders, start)
		r.wantNumbers(1, 10_505)
		s.append("orders", 10_506, 1)
		r.wantNumbers(10_506, 10_506)
	})
	t.Run("several channels by one id", func(t *testing.T) {
		got := map[string]int{}
		r := follow(t, s.url+"/?stream=others&prefix=oth&stream=orders&last="+start, "")
		for range 10_506 + 3 {
			m, ok := r.next()
			if !ok {
				t.Fatal(r.lines.Err())
			}
			got[m.data[:strings.Index(m.data, `","type`)]]++
		}
		if len(got) != 10_506+3 {
			t.Errorf("got %d different events", len(got))
		}
	})
}

// beginning returns the id that a client has before it gets an event.
func (r *reader) beginning() string {
	for r.last == "" && r.lines.Scan() {
		r.last, _ = strings.CutPrefix(r.lines.Text(), "id: ")
		if !strings.HasPrefix(r.lines.Text(), "id: ") {
			r.last = ""
		}
	}
	return r.last
}

func TestClientsThatCannotGoOnGetAReset(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newSite(t, Config{})
	now := s.append("orders", 1, 5)
	future, other := now, now
	future.Position += 1000
	other.Epoch[0]++
	for name, tc := range map[string]struct {
		id  string
		why event.Code
	}{
		"unknown": {"urn:uuid:5e94c686-2c0b-4f9b-958c-92ccc3bbb4eb", event.CodeInvalid},
		"future":  {future.String(), event.CodeInvalid},
		"epoch":   {other.String(), event.CodeEpochChanged},
	} {
		r := follow(t, s.url+"/?stream="+name, tc.id)
		r.wantReset(tc.why)
		s.append(name, 1, 1)
		r.wantNumbers(1, 1)
	}
	if got := follow(t, s.url+"/?stream=orders&last=17", "").status; got != http.StatusBadRequest {
		t.Errorf("got status %d of a script's wrong id, want 400", got)
	}
}

func TestCompactedPlacesLeadToAReset(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newSite(t, Config{Memory: 1})
	first := s.append("orders", 1, 1)
	s.append("orders", 2, 4)
	if err := s.client.PurgeStream(testContext(t), "orders", 5); err != nil {
		t.Fatal(err)
	}
	r := follow(t, s.url+"/?stream=orders", first.String())
	r.wantReset(event.CodeCompacted)
	s.append("orders", 6, 1)
	r.wantNumbers(6, 6)
}
