package filter

import (
	"time"

	"github.com/edri-io/edri/event"
)

const (
	// comparisonWork is the number of bytes that the scanner reads in the time of one comparison.
	comparisonWork = 16
	// few is the number of fields, values or comparisons up to which a search in a list is fast enough.
	few = 8
)

// Cache keeps the values of one event, so that each field is found once for all comparisons and filters.
// The zero Cache is empty. It refers to the event's bytes.
type Cache struct {
	fields []found
	index  map[string]int // of the fields after the first few
	time   time.Time
	timed  bool // time is set
	work   int
	doubts []doubtful // of the last filter

	// Memory that is reused after Reset.
	texts    [][]byte
	values   []value
	operands []operand
}

// found has the values of a field.
type found struct {
	key      string
	values   []value
	bytes    int // of the values' texts
	searches int
	kinds    kindSet
	operands []operand // see operandsOf
}

// Reset empties the cache for another event.
func (c *Cache) Reset() {
	c.fields, c.values = c.fields[:0], c.values[:0]
	c.operands = c.operands[:0]
	c.timed = false
	clear(c.index)
}

// Work returns about how many bytes filters have examined with this cache, also before Reset.
func (c *Cache) Work() int { return c.work }

func (c *Cache) timeOf(h *event.Header) time.Time {
	if !c.timed {
		c.time, c.timed = h.Time(), true
	}
	return c.time
}

// lookup returns the values of a field. The result is valid until the next call.
func (c *Cache) lookup(f *field, h *event.Header, stream string) *found {
	for i := range min(len(c.fields), few) {
		if c.fields[i].key == f.key {
			return &c.fields[i]
		}
	}
	if i, ok := c.index[f.key]; ok {
		return &c.fields[i]
	}
	if len(c.fields) >= few {
		if c.index == nil {
			c.index = map[string]int{}
		}
		c.index[f.key] = len(c.fields)
	}
	before := len(c.values)
	c.appendValues(f, h, stream)
	added := found{key: f.key, values: c.values[before:]}
	for i := range added.values {
		added.bytes += len(added.values[i].text) + 1
		added.kinds |= added.values[i].kind.set()
	}
	c.work += len(added.values) * comparisonWork
	c.fields = append(c.fields, added)
	return &c.fields[len(c.fields)-1]
}

func (c *Cache) appendValues(f *field, h *event.Header, stream string) {
	switch {
	case f.kind == fieldStream:
		c.values = append(c.values, value{kind: kindText, text: []byte(stream)})
	case f.kind == fieldAttribute:
		if text, ok := h.Attribute(f.key); ok {
			c.values = append(c.values, value{kind: kindText, text: []byte(text)})
		}
	case event.IsJSONType(h.DataContentType):
		c.work += len(h.Data)
		c.texts = find(c.texts[:0], h.Data, f.steps)
		for _, text := range c.texts {
			c.values = append(c.values, valueOf(text))
		}
	}
}

// operandsOf converts the values of a field, once. Of a long list it returns only the extremes.
func (c *Cache) operandsOf(f *found) []operand {
	switch {
	case f.operands != nil:
	case len(f.values) > few:
		f.operands = extremes(f.values)
	default:
		before := len(c.operands)
		for _, v := range f.values {
			c.operands = append(c.operands, operand{value: v})
			c.operands[len(c.operands)-1].meant = meaningOf(v) // in place, which is faster
		}
		f.operands = c.operands[before:]
	}
	return f.operands
}

// candidates returns the values that must be compared with want. It sorts a long list that is searched
// often, so that the cost is not the product of comparisons and elements.
func (f *found) candidates(want value) []value {
	f.searches++
	if len(f.values) <= few || f.searches < few {
		return f.values
	}
	if f.searches == few {
		f.values = sortValues(f.values)
	}
	return neighbors(f.values, want)
}

// HasDoubts reports whether the last call of Where.Matches has misread a value.
func (c *Cache) HasDoubts() bool { return len(c.doubts) > 0 }
