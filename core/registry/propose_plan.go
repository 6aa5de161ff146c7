package registry

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/schema/check"
)

// triedEvents is how many events of each type are tried before a change.
const triedEvents = 10_000

// Difference is a type that a file changes.
type Difference struct {
	Name string
	// Is says how: it is "new", "changed" or "gone".
	Is string
	// Breaks say why events that were accepted may be refused from now on.
	Breaks []string
}

// Plan is the difference between a file and its set.
type Plan struct {
	Change
	Differences []Difference // none: there is nothing to change

	hides func(stream string) bool // nil: all events are tried
}

// Breaks reports whether events that were accepted may be refused after the change.
func (p *Plan) Breaks() bool {
	return slices.ContainsFunc(p.Differences, func(d Difference) bool { return len(d.Breaks) > 0 })
}

// NewPlan compares a file with its set, and tries the last events of each type that changes.
func NewPlan(ctx context.Context, v *core.View, f *check.File) (*Plan, error) {
	return NewPlanFor(ctx, v, f, nil)
}

// NewPlanFor is NewPlan for a caller from whom some streams are hidden. It does not try their events,
// since a verdict tells what an event contains.
func NewPlanFor(ctx context.Context, v *core.View, f *check.File, hides func(stream string) bool) (*Plan, error) {
	number, err := Number(v)
	if err != nil {
		return nil, err
	}
	types, err := Types(v)
	if err != nil {
		return nil, err
	}
	p := &Plan{hides: hides, Change: Change{Expected: number, Set: f.Set, Puts: map[string][]byte{}, Closed: f.Closed, Gone: len(f.Types) == 0 && len(f.Closed) == 0}}
	there := map[string]Type{}
	for _, t := range types {
		there[t.Name] = t
	}
	for _, t := range f.Types {
		was, known := there[t.Name()]
		if known && was.Set != f.Set {
			return nil, event.Errorf(event.CodeExists, "event type %q belongs to set %q", t.Name(), was.Set)
		}
		delete(there, t.Name())
		if err := p.put(ctx, v, t, was.Encoded); err != nil {
			return nil, err
		}
	}
	for _, t := range types {
		if _, left := there[t.Name]; left && t.Set == f.Set {
			p.remove(t.Name)
		}
	}
	return p, p.close(ctx, v)
}

// put adds a type unless it has not changed. encoded is its last version, nil for a new type.
func (p *Plan) put(ctx context.Context, v *core.View, t *check.Type, encoded []byte) error {
	next := t.Encode()
	if bytes.Equal(next, encoded) {
		return nil
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("compare event types: %w", err)
	}
	d := Difference{Name: t.Name(), Is: "new"}
	if encoded != nil {
		d.Is = "changed"
		last, err := check.Decode(encoded)
		if err != nil {
			return fmt.Errorf("read event type %q: %w", t.Name(), err)
		}
		for _, b := range check.Compare(last, t) {
			d.Breaks = append(d.Breaks, b.String())
		}
	}
	p.Puts[t.Name()] = next
	alone := (&known{}).with(change{puts: map[string][]byte{t.Name(): next}})
	failure, err := p.try(ctx, v, log.Query{Types: []string{t.Name()}}, alone)
	if err == nil && failure == "" && t.Kind() == event.KindRequest {
		failure, err = p.try(ctx, v, log.Query{Types: []string{t.Name() + responseSuffix}}, alone)
	}
	if failure != "" {
		d.Breaks = append(d.Breaks, failure)
	}
	p.Differences = append(p.Differences, d)
	return err
}

// remove takes a type out.
func (p *Plan) remove(name string) {
	p.Deletes = append(p.Deletes, name)
	d := Difference{Name: name, Is: "gone"}
	for _, prefix := range p.Closed {
		if strings.HasPrefix(name, prefix) {
			d.Breaks = []string{fmt.Sprintf("its events are refused, since all types that begin with %q must be registered", prefix)}
			break
		}
	}
	p.Differences = append(p.Differences, d)
}

// close adds the prefixes that the set closes anew, and tries the last events with them.
func (p *Plan) close(ctx context.Context, v *core.View) error {
	sets, err := Sets(v)
	if err != nil {
		return err
	}
	closed := map[string]bool{}
	for _, s := range sets {
		if s.Name == p.Set {
			for _, prefix := range s.Closed {
				closed[prefix] = true
			}
		}
	}
	types, err := Types(v)
	if err != nil {
		return err
	}
	after := change{set: p.Set, puts: map[string][]byte{}}
	for _, t := range types {
		after.puts[t.Name] = t.Encoded
	}
	maps.Copy(after.puts, p.Puts)
	for _, prefix := range p.Closed {
		if closed[prefix] {
			delete(closed, prefix)
			continue
		}
		after.closed = []string{prefix}
		d := Difference{Name: prefix + "*", Is: "closed"}
		failure, err := p.try(ctx, v, log.Query{TypePrefix: prefix}, (&known{}).with(after))
		if err != nil {
			return err
		}
		if failure != "" {
			d.Breaks = []string{failure}
		}
		p.Differences = append(p.Differences, d)
	}
	for _, prefix := range sortedNames(closed) {
		p.Differences = append(p.Differences, Difference{Name: prefix + "*", Is: "open"})
	}
	return nil
}

// try checks the last events of a query, and says which is the newest that would be refused.
func (p *Plan) try(ctx context.Context, v *core.View, q log.Query, types *known) (failure string, err error) {
	q.Reverse = true
	records := v.Journal().Read(q)
	defer records.Close()
	for range triedEvents {
		if !records.Next() {
			break
		}
		if err := ctx.Err(); err != nil {
			return "", fmt.Errorf("try the last events: %w", err)
		}
		r := records.Record()
		if p.hides != nil && p.hides(r.Stream) {
			continue
		}
		if why := types.check(r.Event); why != nil {
			return fmt.Sprintf("the event at position %d would be refused: %s", r.Position, why.Message), nil
		}
	}
	if err := records.Err(); err != nil {
		return "", fmt.Errorf("try the last events: %w", err)
	}
	return "", nil
}
