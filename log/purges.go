package log

import (
	"bytes"
	"iter"
	"slices"
	"strings"

	"github.com/tidwall/btree"

	"github.com/edri-io/edri/event"
)

// Purges says which events no read returns, though they are in the journal's files still:
// those of purged streams, and those that rules have ended, up to a position each. The zero
// value purges nothing. A Purges is for one goroutine, except that one which is not changed
// any more may be read by any.
type Purges struct {
	trees  any            // a *purgeTrees, or nil
	rules  []Rule         // replaced, never changed
	ruled  event.Position // the highest Through of rules
	purged event.Position // no stream is purged beyond it
}

// purgeTrees has the purged streams and events. No field or method of Purges names this type. Otherwise Go would
// compile the generic B-tree again in each package that can reach a Journal.
type purgeTrees struct {
	through btree.Map[string, event.Position]
	events  btree.Map[event.Position, Block] // single ones, by BlockOf
}

var noPurges purgeTrees

// treesToRead returns the trees of p, which the caller must not change.
func treesToRead(p *Purges) *purgeTrees {
	if p.trees == nil {
		return &noPurges
	}
	return p.trees.(*purgeTrees)
}

func treesToChange(p *Purges) *purgeTrees {
	if p.trees == nil {
		p.trees = &purgeTrees{}
	}
	return treesToRead(p)
}

// Rule ends the events up to a position whose streams and types begin so. An empty prefix is
// that of all; one of the two is not empty.
type Rule struct {
	StreamPrefix, TypePrefix string
	Through                  event.Position
}

// SetRule ends events by a rule. It replaces one with the same prefixes.
func (p *Purges) SetRule(r Rule) {
	rules := slices.DeleteFunc(slices.Clone(p.rules), func(old Rule) bool {
		return old.StreamPrefix == r.StreamPrefix && old.TypePrefix == r.TypePrefix
	})
	p.setRules(append(rules, r))
}

func (p *Purges) setRules(rules []Rule) {
	p.rules, p.ruled = rules, 0
	for i := range rules {
		p.ruled = max(p.ruled, rules[i].Through)
	}
}

// Set purges a stream up to and including a position.
func (p *Purges) Set(stream string, through event.Position) {
	treesToChange(p).through.Set(stream, through)
	p.purged = max(p.purged, through)
}

// Unset forgets the purge of a stream, whose events a rule has ended too.
func (p *Purges) Unset(stream string) { treesToChange(p).through.Delete(stream) }

// Through returns the position up to which a stream is purged, 0 if it is not.
func (p *Purges) Through(stream string) event.Position {
	if p == nil {
		return 0
	}
	through, _ := treesToRead(p).through.Get(stream)
	return through
}

// hides reports whether reads leave a record out. Most records lie above all that rules have
// ended, so that their names are not looked at.
func (p *Purges) hides(r *Record) bool {
	return r.erased || p != nil && (p.HasEvent(r.Position) || (r.Position <= p.Through(r.Stream) || r.Position <= p.ruled && p.ends(r) != nil) && !r.IsBlobChunk())
}

// ends returns a rule that has ended a record, nil if there is none. The type, for which the
// event must be searched, comes last.
func (p *Purges) ends(r *Record) *Rule {
	if p == nil {
		return nil
	}
	var typ []byte
	for i := range p.rules {
		rule := &p.rules[i]
		if r.Position > rule.Through || !strings.HasPrefix(r.Stream, rule.StreamPrefix) {
			continue
		}
		if rule.TypePrefix == "" {
			return rule
		}
		if typ == nil {
			typ = event.ScanNames(r.Event).Type
		}
		if bytes.HasPrefix(typ, []byte(rule.TypePrefix)) {
			return rule
		}
	}
	return nil
}

// ended is the error of a read that wants a record that p hides.
func (p *Purges) ended(r *Record) *event.Error {
	if through := p.Through(r.Stream); r.Position <= through {
		return purged(r.Position, r.Stream, through)
	}
	if p.HasEvent(r.Position) {
		e := event.Errorf(event.CodeCompacted, "position %d was purged", r.Position)
		e.First = r.Position + 1
		return e
	}
	through := r.Position
	if rule := p.ends(r); rule != nil {
		through = rule.Through
	}
	return ruled(r.Position, through)
}

// ruled is the error of a read that wants events which rules have ended.
func ruled(p, through event.Position) *event.Error {
	e := event.Errorf(event.CodeCompacted, "position %d: a rule of retention has ended such events up to position %d", p, through)
	e.First = through + 1
	return e
}

// Gone returns the position up to which no event is left that q selects by its stream and type.
// A rule that ends only some of them does not count.
func (p *Purges) Gone(q Query) event.Position {
	if p == nil {
		return 0
	}
	if len(q.Types) == 0 || len(p.rules) == 0 {
		return max(p.Through(q.Stream), p.ruledOf(&q, q.TypePrefix))
	}
	gone := p.ruled
	for _, typ := range q.Types {
		gone = min(gone, max(p.ruledOf(&q, typ), p.ruledOf(&q, q.TypePrefix)))
	}
	return max(p.Through(q.Stream), gone)
}

// ruledOf returns the position up to which rules have ended all events in the streams of q whose
// types begin so.
func (p *Purges) ruledOf(q *Query, typ string) (through event.Position) {
	for i := range p.rules {
		r := &p.rules[i]
		inStreams := strings.HasPrefix(q.Stream, r.StreamPrefix) || strings.HasPrefix(q.StreamPrefix, r.StreamPrefix)
		if r.Through > through && inStreams && strings.HasPrefix(typ, r.TypePrefix) {
			through = r.Through
		}
	}
	return through
}

// queries yields queries that together select all records of purged streams and rules, and no others.
func (p *Purges) queries() iter.Seq[Query] {
	return func(yield func(Query) bool) {
		if p == nil {
			return
		}
		for _, r := range p.rules {
			if !yield(Query{StreamPrefix: r.StreamPrefix, TypePrefix: r.TypePrefix, To: r.Through}) {
				return
			}
		}
		treesToRead(p).through.Scan(func(stream string, through event.Position) bool {
			return yield(Query{Stream: stream, To: through})
		})
	}
}

// Len returns how many streams are purged, and how many rules have ended events.
func (p *Purges) Len() int { return treesToRead(p).through.Len() + len(p.rules) }

// Forget drops the streams and rules whose events lie below first, where retention has put
// an end to all events, and returns the streams in the order of their names.
func (p *Purges) Forget(first event.Position) []string {
	var gone []string
	treesToRead(p).through.Scan(func(stream string, through event.Position) bool {
		if through < first {
			gone = append(gone, stream)
		}
		return true
	})
	for _, stream := range gone {
		treesToChange(p).through.Delete(stream)
	}
	passed := func(r Rule) bool { return r.Through < first }
	if slices.ContainsFunc(p.rules, passed) {
		p.setRules(slices.DeleteFunc(slices.Clone(p.rules), passed))
	}
	return gone
}

// Copy returns a copy, which shares memory until one of the two changes: it costs
// the same however many there are.
func (p *Purges) Copy() *Purges {
	trees, copied := treesToChange(p), *p
	copied.trees = &purgeTrees{through: *trees.through.Copy(), events: *trees.events.Copy()}
	return &copied
}
