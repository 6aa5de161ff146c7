package rows

import (
	"encoding/hex"
	"errors"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// Rows that are read are written to the same bytes.
func FuzzRows(f *testing.F) {
	for _, row := range [][]byte{
		(&Subscription{Generation: 1, ID: 2, Paused: true, Note: []byte("n"), Config: []byte("c")}).append(nil),
		(&Progress{Name: []byte("s"), Cursor: 1, Trimmed: 2, Pin: 3, LastOldDead: 4}).append(nil),
		(&Pending{Done: true, Settled: 7}).Append(nil),
		(&Pending{Key: 1, Due: 2, Timer: 3, Failures: Failures{}.With(5, []byte("r"))}).Append(nil),
		(&block{has: 5, done: 4, values: [8 * BlockPositions]byte{7: 7, 15: 9}}).append(nil),
		(&Dead{Generation: 1, Stamp: 2, Failures: Failures{}.With(5, []byte("r"))}).Append(nil),
		(&Request{Deadline: 5, Gather: 2, Responses: []event.Position{4}}).append(nil),
		Used{First: 5, Digest: []byte("d")}.Append(nil),
	} {
		f.Add(row)
	}
	f.Fuzz(func(t *testing.T, row []byte) {
		again := map[string][]byte{}
		if s, err := ParseSubscription(row); err == nil {
			again["subscription"] = s.append(nil)
		}
		if g, err := ParseProgress(row); err == nil {
			again["progress"] = g.append(nil)
		}
		if p, err := ParsePending(row); err == nil {
			again["pending"] = p.Append(nil)
			_ = joinFailures(p.Failures.All())
		}
		if b := new(block); len(row) > 0 && b.parse(0, row) == nil {
			again["block"] = b.append(nil)
		}
		if d, err := ParseDead(row); err == nil {
			again["dead"] = d.Append(nil)
		}
		if r, err := ParseRequest(row); err == nil {
			again["request"] = r.append(nil)
		}
		if u, err := ParseUsed(row); err == nil {
			again["idempotency key"] = u.Append(nil)
		}
		for what, b := range again {
			// A number may be written longer than it has to be, and true as any byte.
			if len(b) > len(row) {
				t.Errorf("%s %s became %s", what, hex.EncodeToString(row), hex.EncodeToString(b))
			}
		}
	})
}

func TestReasonsAreBounded(t *testing.T) {
	t.Parallel()
	var f Failures
	for i := range 100 {
		f = f.With(int64(i), []byte(strings.Repeat("x", 5000+i)))
	}
	list := f.All()
	if len(list) != 100 || f.Count != 100 || len(f.list) > maxReasonsBytes+1000 {
		t.Errorf("%d failures in %d bytes", len(list), len(f.list))
	}
	for i, one := range list {
		want := 0
		if i >= 94 { // the newest that fit
			want = 5000 + i
		}
		if one.Stamp != int64(i) || len(one.Reason) != want {
			t.Errorf("failure %d: stamp %d, %d bytes", i, one.Stamp, len(one.Reason))
		}
	}
	if got := CutReason([]byte("a\xffb")); got != "a\uFFFDb" {
		t.Errorf("got %q", got)
	}
}

func TestAMalformedBlockIsCorrupt(t *testing.T) {
	t.Parallel()
	const value = "12345678"
	for name, row := range map[string]string{
		"empty":                "",
		"no events":            "\x00\x00\x00\x00\x00\x00\x00\x00",
		"a missing value":      "\x00\x00\x00\x03\x00\x00\x00\x00" + value,
		"a value too many":     "\x00\x00\x00\x01\x00\x00\x00\x00" + value + value,
		"a done event missing": "\x00\x00\x00\x01\x00\x00\x00\x02" + value,
	} {
		if err := new(block).parse(0, []byte(row)); !errors.Is(err, store.ErrCorrupt) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
