package registry

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema/check"
)

// known is the rows in the form in which events are checked. It never changes.
type known struct {
	edition uint64
	types   map[string]*lazyType
	sets    map[string][]string // closed prefixes of each set
	closed  []string            // those of all
}

// change is the note of one change of the types.
type change struct {
	edition uint64
	set     string
	puts    map[string][]byte // encoded types by name
	deletes []string
	closed  []string
	gone    bool // the set has no types any more
}

// with returns the types after a change.
func (k *known) with(c change) *known {
	next := &known{edition: c.edition, types: maps.Clone(k.types), sets: maps.Clone(k.sets)}
	if next.types == nil {
		next.types, next.sets = map[string]*lazyType{}, map[string][]string{}
	}
	for name, encoded := range c.puts {
		next.types[name] = &lazyType{encoded: encoded}
	}
	for _, name := range c.deletes {
		delete(next.types, name)
	}
	next.sets[c.set] = c.closed
	if c.gone {
		delete(next.sets, c.set)
	}
	next.combine()
	return next
}

func (k *known) combine() {
	for _, set := range slices.Sorted(maps.Keys(k.sets)) {
		k.closed = append(k.closed, k.sets[set]...)
	}
}

// lazyType is compiled when its first event comes.
type lazyType struct {
	encoded []byte
	once    sync.Once
	is      *check.Type
	err     error
}

func (t *lazyType) get() (*check.Type, error) {
	t.once.Do(func() { t.is, t.err = check.Decode(t.encoded) })
	return t.is, t.err
}

// responseSuffix ends the type of a response to a request.
const responseSuffix = ".response"

// check returns why an encoded event may not enter the history.
func (k *known) check(encoded []byte) *event.Error { return k.checkAs(encoded, true) }

// checkAs returns why an encoded event is refused, in the history or as an unrecorded request or its
// response.
func (k *known) checkAs(encoded []byte, recorded bool) *event.Error {
	h, err := event.ScanHeader(encoded)
	if err != nil {
		return event.AsError(err)
	}
	isResponse := string(h.Kind) == event.KindResponse
	name := h.Type
	if isResponse {
		name = bytes.TrimSuffix(name, []byte(responseSuffix))
	}
	registered, there := k.types[string(name)]
	if !there {
		return k.unregistered(string(h.Type))
	}
	t, err := registered.get()
	if err != nil {
		return event.Errorf(event.CodeUnavailable, "this node's version cannot read event type %q; ask a newer one", name)
	}
	switch {
	case recorded && !t.Recorded():
		return event.Errorf(event.CodeInvalid, "requests of type %q are not recorded: call them, and do not append or send them", name)
	case isResponse && t.Kind() == event.KindRequest:
		err = t.CheckResponse(string(h.DataContentType), h.Data)
	case isResponse:
		return event.Errorf(event.CodeInvalid, "event type %q is a %s, which has no response", name, t.Kind())
	case kindOf(&h) != t.Kind():
		return event.Errorf(event.CodeInvalid, "event type %q is a %s, this event is a %s", name, t.Kind(), kindOf(&h))
	default:
		err = t.CheckData(string(h.DataContentType), h.Data)
	}
	if err != nil {
		return event.Errorf(event.CodeInvalid, "event type %q: %s", name, event.AsError(err).Message)
	}
	return nil
}

func kindOf(h *event.Header) string {
	if len(h.Kind) == 0 {
		return event.KindNotification
	}
	return string(h.Kind)
}

func (k *known) unregistered(name string) *event.Error {
	for _, prefix := range k.closed {
		if strings.HasPrefix(name, prefix) {
			return event.Errorf(event.CodeInvalid, "event type %q is not registered, as all that begin with %q must be", name, prefix)
		}
	}
	return nil
}
