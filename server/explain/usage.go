package explain

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/readrights"
)

// Usage says which events take the space of the history.
type Usage struct {
	Sampled    uint64  `json:"sampled,string"` // events that were read; all, if the history is short
	Categories []Share `json:"categories"`
	Types      []Share `json:"types"`
	Sources    []Share `json:"sources"`
	Estimated  bool    `json:"-"` // not all events were read
}

// Share is what the events of one category, type or source take. Events and Bytes are estimated
// from the sample. The bytes are those of the events, without indexes and before they are packed.
type Share struct {
	Name    string  `json:"name"`
	Events  uint64  `json:"events,string"`
	Bytes   uint64  `json:"bytes,string"`
	Percent float64 `json:"percent"` // of the bytes
	Others  bool    `json:"-"`       // it is the sum of the small shares; see Largest
}

const (
	// A sample has this many events, in ranges of neighbours that are spread evenly.
	sampledEvents = 4000
	sampledRange  = 20
)

// MeasureUsage reads a sample of the events from first to last.
func MeasureUsage(ctx context.Context, c *client.Client, first, last event.Position) (Usage, error) {
	var sampled, bytes uint64
	looked := event.Position(0) // purges and rules leave fewer events than positions
	var by [3]map[string]*Share
	for i := range by {
		by[i] = map[string]*Share{}
	}
	var encoded []byte
	for _, from := range sampleOf(first, last) {
		looked += min(last, from+sampledRange-1) - from + 1
		for e, err := range c.Read(readrights.WithNone(ctx), client.Query{From: from, To: min(last, from+sampledRange-1), Consistency: client.AllowStale}) {
			if event.CodeOf(err) == event.CodeCompacted {
				break // retention has passed it
			}
			if err != nil {
				return Usage{}, err
			}
			encoded = event.AppendEvent(encoded[:0], &e.Event)
			size := uint64(len(encoded) + len(e.Stream))
			sampled, bytes = sampled+1, bytes+size
			for i, name := range [...]string{categoryOf(e.Stream), e.Type, e.Source} {
				s := by[i][name]
				if s == nil {
					s = &Share{Name: name}
					by[i][name] = s
				}
				s.Events, s.Bytes = s.Events+1, s.Bytes+size
			}
		}
	}
	scale := float64(last-first+1) / float64(max(looked, 1))
	sharesOf := func(m map[string]*Share) []Share {
		shares := []Share{}
		for s := range maps.Values(m) {
			shares = append(shares, Share{
				Name: s.Name, Events: uint64(float64(s.Events) * scale), Bytes: uint64(float64(s.Bytes) * scale),
				Percent: math.Round(1000*float64(s.Bytes)/float64(bytes)) / 10,
			})
		}
		slices.SortFunc(shares, func(a, b Share) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), strings.Compare(a.Name, b.Name)) })
		return shares
	}
	return Usage{sampled, sharesOf(by[0]), sharesOf(by[1]), sharesOf(by[2]), scale > 1}, nil
}

// sampleOf returns where the ranges of a sample begin: all, one after the other, if the history
// is short.
func sampleOf(first, last event.Position) (starts []event.Position) {
	step := max(sampledRange, (last-first+1)/(sampledEvents/sampledRange))
	for p := first; p > 0 && p <= last; p += step {
		starts = append(starts, p)
	}
	return starts
}

// categoryOf returns a stream's name up to the first slash behind its first character, the whole
// name if there is none.
func categoryOf(stream string) string {
	if len(stream) > 1 {
		if i := strings.IndexByte(stream[1:], '/'); i >= 0 {
			return stream[:i+2]
		}
	}
	return stream
}

// Largest returns the first n shares, and what the others have together.
func Largest(shares []Share, n int) []Share {
	if len(shares) <= n+1 {
		return shares
	}
	others := Share{Others: true, Name: fmt.Sprintf("%d others", len(shares)-n)}
	for _, s := range shares[n:] {
		others.Events, others.Bytes, others.Percent = others.Events+s.Events, others.Bytes+s.Bytes, others.Percent+s.Percent
	}
	return append(slices.Clone(shares[:n]), others)
}
