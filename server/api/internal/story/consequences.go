package story

import (
	"cmp"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
)

// follower searches the consequences of the chosen event.
type follower struct {
	*search
	steps map[event.Position]int // of the story's events
	queue []Event                // events of the story whose consequences are not searched yet
	// waiting has the events whose causes are not in the story so far, by their causes.
	waiting map[event.Position][]event.Position
	entries map[event.Position]*entry
	linked  map[event.Position]*entry // see causeOf
	keys    map[string]bool           // the correlations that were read
}

// consequences adds all that followed from the chosen event.
func (s *search) consequences(chosen *entry) error {
	f := &follower{
		search: s, steps: map[event.Position]int{s.chosen: 0}, queue: []Event{{Position: s.chosen}},
		waiting: map[event.Position][]event.Position{}, entries: map[event.Position]*entry{s.chosen: chosen}, keys: map[string]bool{},
		linked: map[event.Position]*entry{},
	}
	for ; len(f.queue) > 0; f.queue = f.queue[1:] {
		next := f.queue[0]
		e := f.entries[next.Position]
		if e == nil {
			if !f.spend(2, 0) {
				continue
			}
			var err error
			if e, err = f.get(next.Position); err != nil {
				return err
			}
		}
		if e == nil || e.hidden {
			continue
		}
		if e.position != s.chosen {
			s.story.Events = append(s.story.Events, next)
		}
		f.steps[e.position] = next.steps
		for _, p := range f.waiting[e.position] {
			f.link(e.position, p)
		}
		delete(f.waiting, e.position)
		if err := f.follow(e); err != nil {
			return err
		}
	}
	return nil
}

// queued stands in steps for an event that waits in the queue, or is hidden.
const queued = -1

// link notes that one event has caused another.
func (f *follower) link(cause, p event.Position) {
	if _, known := f.steps[p]; known || cause < f.chosen || p <= cause {
		return
	}
	if steps, in := f.steps[cause]; !in || steps == queued {
		f.waiting[cause] = append(f.waiting[cause], p)
	} else {
		f.steps[p] = queued
		f.queue = append(f.queue, Event{Position: p, Parent: cause, steps: steps + 1})
	}
}

// follow looks for the consequences of one event of the story.
func (f *follower) follow(e *entry) error {
	if err := f.correlation(e); err != nil {
		return err
	}
	if e.kind == run.KindChildStarted {
		return f.child(e)
	}
	if e.kind != "" && e.position != f.chosen && !ends[e.kind] {
		return nil // a long history would cost a window for each step
	}
	if err := f.positions(e.position, e.position+window); err != nil {
		return err
	}
	if f.Settled == nil || len(f.story.Events) > 2*MaxEvents {
		return nil
	}
	r, err := f.Journal.Get(e.position)
	if err != nil {
		return err
	}
	settled, err := f.Settled(&r)
	for _, p := range settled {
		err = cmp.Or(err, f.positions(p+1, p+blockSize))
	}
	return err
}

// ends are the kinds of a history's events on which other work usually goes on.
var ends = map[string]bool{
	run.KindStarted: true, run.KindCompleted: true, run.KindFailed: true, run.KindCanceled: true,
	run.KindTerminated: true, run.KindTimedOut: true, run.KindPaused: true,
}

// correlation reads the events with the correlation id of an event, or with its id as theirs.
func (f *follower) correlation(e *entry) error {
	key := cmp.Or(e.correlation, e.id)
	if f.keys[key] {
		return nil
	}
	f.keys[key] = true
	list, err := f.correlated(log.Query{Correlation: key, From: f.chosen})
	if err != nil {
		return err
	}
	l := newLinker()
	for _, next := range list {
		if e.correlation == "" && next.position > e.position {
			l.root = e.position
		}
		l.add(next)
		if l.root != 0 && next.cause == l.root && next.causation != "" && next.causation != key { // only a fallback
			if next.cause, err = f.nearby(next); err != nil {
				return err
			}
			next.cause = cmp.Or(next.cause, l.root)
		}
		f.entries[next.position] = next
		f.link(next.cause, next.position)
		if next.also != 0 && next.cause < f.chosen {
			f.link(next.also, next.position)
		}
	}
	return nil
}

// child finds the first event of the run that a child.started has started.
func (f *follower) child(started *entry) error {
	for p := started.position + 1; p <= started.position+childWithin; p++ {
		e, err := f.get(p)
		if e == nil || err != nil || e.stamp != started.stamp || e.kind == run.KindChildStarted {
			return err
		}
		if e.child {
			f.link(started.position, p)
			break
		}
	}
	return nil
}

// positions links the events in [from, to], and the others of their blocks.
func (f *follower) positions(from, to event.Position) error {
	for p := from - from%blockSize; p <= min(to, f.Journal.Last()); p += blockSize {
		b, err := f.block(p)
		if err != nil {
			return err
		}
		if b.taken {
			continue
		}
		b.taken = true
		for _, e := range b.caused {
			f.link(e.Parent, e.Position)
		}
		for _, e := range b.loose {
			if err := f.linkLoose(e); err != nil {
				return err
			}
		}
	}
	return nil
}

// linkLoose links an event whose causationid names an event of another correlation.
func (f *follower) linkLoose(e *entry) error {
	if e.position <= f.chosen || !f.spend(lookupCost, 0) {
		return nil
	}
	cause, correlation, err := f.withID(e.causation, e.position)
	switch own := hashOf([]byte(e.correlation)); {
	case err != nil || cause < f.chosen:
		return err
	case own == 0:
	case own == correlation, correlation == 0 && e.causation == e.correlation:
		return nil // its correlation links it
	default: // an event of its own correlation may have the same id
		if cause, err = f.causeOf(e, f.linked); err != nil {
			return err
		}
	}
	f.link(cause, e.position)
	return nil
}
