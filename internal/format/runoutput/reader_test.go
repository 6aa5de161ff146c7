package runoutput

import (
	"cmp"
	"encoding/json"
	"iter"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"weak"

	"github.com/edri-io/edri/event"
)

func part(o Origin, try string, index int) event.Event {
	item := strconv.Quote(try + strconv.Itoa(index))
	return Data{Origin: o, Try: try, Index: index, Items: []json.RawMessage{[]byte(item)}}.Part()
}

func done(o Origin, try string, count int) event.Event {
	return Data{Origin: o, Try: try, Index: count}.Done()
}

func recorded(events ...event.Event) (stream []event.Recorded) {
	for i, e := range events {
		stream = append(stream, event.Recorded{Event: e, Position: event.Position(i + 1)})
	}
	return stream
}

// read reads the run 5.
func read(runs []Run, events []event.Event, after string) (all []Part, err error) {
	stream := recorded(events...)
	r, err := NewReader(5, after, StreamOf(stream), func(number uint64) (Run, error) {
		return runs[slices.IndexFunc(runs, func(r Run) bool { return r.Number == number })], nil
	})
	if err != nil {
		return nil, err
	}
	for _, e := range stream {
		parts, err := r.Take(&e)
		if err != nil {
			return nil, err
		}
		all = append(all, parts...)
	}
	err = cmp.Or(r.CheckResumed(), r.Follow())
	return append(all, r.End()...), err
}

// show writes a part as its call, = if it replaces or else +, its items, and ! if it is done.
func show(parts []Part) string {
	var words []string
	for _, p := range parts {
		word := p.Call + "+"
		if p.Replaces {
			word = p.Call + "="
		}
		for _, item := range p.Items {
			word += strings.Trim(string(item), `"`)
		}
		if p.Done {
			word += "!"
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

func TestAReaderShowsTheWinnerAndResumesAnywhere(t *testing.T) {
	x, y, z := Origin{5, "X", []Range{{10, 10}}}, Origin{5, "Y", []Range{{10, 11}}}, Origin{5, "Z", []Range{{10, 12}}}
	yAgain, continued := Origin{6, "Y", []Range{{10, 11}, {20, 20}}}, Origin{6, "N", []Range{{20, 20}}}
	earlier := Origin{4, "E", []Range{{1, 1}}}
	failed := Run{Number: 5, History: []Range{{10, 19}}}
	completed := []Run{{Number: 5, Completed: true, History: failed.History}}
	replaced := Run{Number: 5, Next: 6, History: failed.History}
	reset := []Run{replaced, {Number: 6, Completed: true, History: []Range{{10, 11}, {20, 29}}, Undone: []Range{{12, 19}}}}
	retried := []Run{replaced, {Number: 6, Completed: true, History: reset[1].History}}
	retriedLater := []Run{{Number: 5, Next: 7, History: failed.History}, {Number: 7, History: []Range{{10, 18}, {30, 39}}, Undone: []Range{{20, 29}}}}
	chain := []Run{replaced, {Number: 6, First: 5, Completed: true, History: []Range{{20, 29}}}}
	type events = []event.Event
	for name, c := range map[string]struct {
		runs   []Run
		events events
		want   string
	}{
		"a frozen worker wakes":      {completed, events{part(x, "a", 0), part(x, "b", 0), part(x, "a", 1), part(x, "b", 1), done(x, "b", 2), part(x, "c", 0)}, "X=a0 X=b0 X+b1 X+!"},
		"the hidden try wins":        {completed, events{part(x, "a", 0), part(x, "b", 0), part(x, "a", 1), done(x, "a", 2)}, "X=a0 X=b0 X=a0a1!"},
		"duplicates and other types": {completed, events{part(x, "a", 0), part(x, "a", 0), {Type: TypePart, Data: []byte("{}")}, {}, done(x, "a", 1)}, "X=a0 X+!"},
		"no try wins":                {completed, events{part(x, "a", 0)}, "X=a0 X="},
		"the run fails":              {[]Run{failed}, events{part(x, "a", 0)}, "X=a0"},
		"the id is reused":           {completed, events{part(earlier, "e", 0), part(x, "a", 0), part(continued, "n", 0), done(x, "a", 1)}, "X=a0 X+!"},
		"continue as new":            {chain, events{part(x, "a", 0), done(x, "a", 1), part(continued, "n", 0), done(continued, "n", 1)}, "X=a0 X+! N=n0 N+!"},
		"a reset without output":     {reset, events{part(z, "c", 0), done(z, "c", 1)}, "Z=c0 Z+! Z="},
		"a reset cuts only a result": {reset, events{part(y, "b", 0), done(Origin{5, "Y", z.History}, "b", 1)}, "Y=b0 Y+! Y="},
		"a retry keeps late results": {retried, events{part(z, "c", 0), done(z, "c", 1)}, "Z=c0 Z+!"},
		"a retry after another use":  {retriedLater, events{part(x, "a", 0), done(x, "a", 1), part(continued, "n", 0)}, "X=a0 X+!"},
		"a reset amid a call":        {reset, events{part(x, "a", 0), part(yAgain, "d", 0), done(yAgain, "d", 1)}, "X=a0 X= Y=d0 Y+!"},
		"a silent retry that fails":  {retriedLater, events{part(x, "a", 0)}, "X=a0 X="},
		"a reset": {reset, events{
			part(x, "a", 0), done(x, "a", 1), part(y, "b", 0), done(y, "b", 1), part(z, "c", 0), part(yAgain, "d", 0), part(z, "c", 1), done(yAgain, "d", 1),
		}, "X=a0 X+! Y=b0 Y+! Z=c0 Z= Y=d0 Y+!"},
	} {
		t.Run(name, func(t *testing.T) {
			all, err := read(c.runs, c.events, "")
			if got := show(all); err != nil || got != c.want {
				t.Fatalf("got %s, %v, want %s", got, err, c.want)
			}
			for _, p := range all {
				i := slices.IndexFunc(all, func(q Part) bool { return q.Position == p.Position })
				rest, err := read(c.runs, c.events, p.Position)
				if got, want := show(rest), show(all[i+1:]); err != nil || got != want {
					t.Errorf("after %s: got %s, %v, want %s", p.Position, got, err, want)
				}
			}
		})
	}
}

func TestAReaderReportsMissingOutput(t *testing.T) {
	x := Origin{5, "X", []Range{{1, 1}}}
	for _, c := range []struct {
		first event.Event
		after string
		want  event.Code
	}{
		{part(x, "a", 1), "", event.CodeCompacted},
		{done(x, "a", 1), "", event.CodeCompacted},
		{part(x, "a", 0), "5/b/0", event.CodeCompacted},
		{part(x, "a", 0), "17", event.CodeInvalid},
	} {
		if _, err := read([]Run{{Number: 5, History: x.History}}, []event.Event{c.first}, c.after); event.CodeOf(err) != c.want {
			t.Errorf("event %s after %q: got %v, want %s", c.first.ID, c.after, err, c.want)
		}
	}
}

func TestAReaderKeepsNoItemsAndReportsAWinnerThatWasDeleted(t *testing.T) {
	x := Origin{5, "X", []Range{{1, 1}}}
	long := Data{Origin: x, Try: "a", Items: []json.RawMessage{[]byte(strconv.Quote(strings.Repeat("a", 1000)))}}
	stream := recorded(long.Part(), part(x, "a", 1), part(x, "b", 0), done(x, "a", 2))
	r, err := NewReader(5, "", StreamOf(stream[1:]), func(uint64) (Run, error) { return Run{Number: 5, History: x.History}, nil })
	if err != nil {
		t.Fatal(err)
	}
	var items []weak.Pointer[byte]
	for _, e := range stream[:3] {
		parts, err := r.Take(&e)
		if err != nil {
			t.Fatal(err)
		}
		items = append(items, weak.Make(&parts[0].Items[0][0]))
	}
	runtime.GC()
	if items[0].Value() != nil {
		t.Error("the reader keeps an item of an unfinished call")
	}
	if parts, err := r.Take(&stream[3]); event.CodeOf(err) != event.CodeCompacted {
		t.Errorf("got %s, %v, although the winner's first item is deleted", show(parts), err)
	}
}

func FuzzTake(f *testing.F) {
	x := Origin{5, "X", []Range{{1, 1}}}
	f.Add(part(x, "a", 0).Data, done(x, "a", 1).Data)
	f.Add(part(Origin{0, "X", x.History}, "a", 0).Data, done(x, "a", 1).Data)
	f.Fuzz(func(_ *testing.T, first, second []byte) {
		_, _ = read([]Run{{Number: 5, History: x.History}}, []event.Event{{Type: TypePart, Data: first}, {Type: TypeDone, Data: second}}, "")
	})
}

func TestAWinnerIsShownAlthoughAnEarlierTryWasPurged(t *testing.T) {
	x := Origin{5, "X", []Range{{10, 10}}}
	stream := recorded(part(x, "a", 0), part(x, "b", 0), part(x, "c", 0), done(x, "b", 1))
	purged := func(from event.Position) iter.Seq2[event.Recorded, error] {
		if from < 2 {
			t.Fatalf("the reader asks for the purged position %d", from)
		}
		return StreamOf(stream)(from)
	}
	r, err := NewReader(5, "", purged, func(uint64) (Run, error) { return Run{Number: 5, History: x.History}, nil })
	var last []Part
	for i := 0; i < len(stream) && err == nil; i++ {
		last, err = r.Take(&stream[i])
	}
	if got := show(last); err != nil || got != "X=b0!" {
		t.Errorf("got %s, %v, want X=b0!", got, err)
	}
}
