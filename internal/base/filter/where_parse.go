package filter

import (
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
)

// maxPaths bounds the different paths of a Where. Each takes one pass over an event's data.
const maxPaths = 8

// ParseWhere reads a filter on events, and returns nil for "". Relative times count back from now. A zero now
// refuses them for the field time; for other fields they then count back from each event's stamp.
// An error is an *event.Error that names the column.
func ParseWhere(text string, now time.Time) (*Where, error) {
	if text == "" {
		return nil, nil
	}
	b := &whereBuilder{now: now, equalKinds: map[string]kindSet{}}
	root, err := Parse("where", text, b)
	if err != nil {
		return nil, err
	}
	if root == nil {
		return nil, event.Errorf(event.CodeInvalid, "where: has only white space; leave it out to select all events")
	}
	for i := range b.fields { // nobody asks whether a path in unchecked(…) is misspelt
		isChecked := func(c *condition) bool { return c.field.index == i && !c.unchecked }
		b.fields[i].isPath = b.fields[i].isPath && slices.ContainsFunc(b.comparisons, isChecked)
	}
	for _, c := range b.equals { // a = 7 or a = "7" expects both types
		if c.kinds != kindNull.set() {
			c.kinds = b.equalKinds[c.field.key]
		}
	}
	w := &Where{root: root, fields: b.fields, relative: b.relative, converts: b.converts, overrules: b.overrules}
	w.needle, w.needleField = root.needle()
	w.glances = len(b.comparisons) <= few // each one searches the whole event
	return w, nil
}

type whereBuilder struct {
	now       time.Time
	relative  bool
	converts  bool
	overrules bool
	paths     []string
	fields    []field

	comparisons []*condition
	equals      []*condition
	equalKinds  map[string]kindSet // of their values, by the field's key
}

// Join implements Builder.
func (*whereBuilder) Join(op Op, parts ...*condition) *condition {
	return &condition{op: op, parts: parts}
}

// Unchecked implements overruler.
func (b *whereBuilder) Unchecked(c *condition) *condition {
	b.overrules = true
	if c != nil { // nil: the parser has failed
		c.unchecked = true
		for _, part := range c.parts {
			b.Unchecked(part)
		}
	}
	return c
}

// Compare implements Builder.
func (b *whereBuilder) Compare(name Token, op Op, values []Token) (*condition, error) {
	f, err := b.field(name)
	if err != nil {
		return nil, err
	}
	f.name = name.Text
	f.index = slices.IndexFunc(b.fields, func(known field) bool { return known.key == f.key })
	if f.index < 0 {
		f.index = len(b.fields)
		b.fields = append(b.fields, f)
	}
	c := &condition{op: op, field: f, written: values, unequal: name.beforeUnequal}
	b.comparisons = append(b.comparisons, c)
	for _, t := range values {
		switch {
		case f.kind != fieldData && t.is(Word, "null"):
			err = t.Errorf("%s is never null; write exists %[1]s, or not exists %[1]s", name.Text)
		case f.kind == fieldTime:
			err = b.addTime(c, t)
		case f.kind != fieldData && t.Kind != Text:
			err = t.Errorf("%s is a text; write %q in quotation marks", name.Text, t.Text)
		default:
			err = c.addValue(t)
		}
		if err != nil {
			return nil, err
		}
	}
	c.values = sortValues(c.values)
	for _, v := range c.values {
		if form := DateFormOf(string(v.text)); v.kind == kindText && form.IsDate() && !slices.Contains(c.dateForms, form) {
			c.dateForms = append(c.dateForms, form)
		}
	}
	c.checksSpelling = op != Contains && (c.dateForms != nil || slices.ContainsFunc(c.values, mayBeMisspelt))
	switch {
	case f.kind == fieldTime:
		b.converts = b.converts || op != Exists
	case op.orders():
		b.setBound(c)
	case op == Equal:
		b.addEqual(c)
	}
	return c, nil
}

func (b *whereBuilder) setBound(c *condition) {
	c.bound = operandOf(c.values[0])
	if c.bound.meant.kind == kindText {
		text := string(c.bound.text)
		if at, err := event.ParseTime(text); err == nil {
			c.bound.meant = timeValue(at)
		} else if age, err := event.ParseDuration(text); err == nil && age >= 0 {
			c.bound.meant = timeValue(b.now.Add(-age))
			c.age, c.beforeStamp = age, b.now.IsZero()
			b.relative = true
		}
	}
	b.converts = b.converts || c.bound.meant.kind != kindText
}

func (b *whereBuilder) addEqual(c *condition) {
	b.equals = append(b.equals, c)
	b.equalKinds[c.field.key] |= c.kinds
	for _, v := range c.values {
		if o := operandOf(v); o.meant.kind == kindTime || o.meant.kind == kindNumber {
			c.meanings = append(c.meanings, o)
		}
	}
	slices.SortStableFunc(c.meanings, compareMeanings)
}

func (b *whereBuilder) field(t Token) (field, error) {
	switch t.name {
	case "data":
		return b.path(t)
	case "ext":
		return extension(t)
	}
	switch t.Text {
	case "id", "type", "source", "subject":
		return field{kind: fieldAttribute, key: t.Text}, nil
	case "stream":
		return field{kind: fieldStream, key: ".stream"}, nil // an extension may have the name stream
	case "time":
		return field{kind: fieldTime}, nil
	}
	switch lower := strings.ToLower(t.name); lower {
	case "data", "ext", "not", "exists":
		if t.name != lower {
			return field{}, t.Errorf("write %s in lower case", lower)
		}
	}
	return field{}, t.Errorf("an event has no field %s; write data.%[1]s for a value in its data, "+
		"or one of id, type, source, subject, stream, time and ext.NAME", t.Text)
}

func (b *whereBuilder) path(t Token) (field, error) {
	f := field{kind: fieldData, key: keyOf(t.steps), steps: t.steps, isPath: true}
	for _, s := range t.steps {
		if s.kind == toMember {
			f.trace = []byte(s.name + `"`)
		}
	}
	if !slices.Contains(b.paths, f.key) {
		b.paths = append(b.paths, f.key)
	}
	if len(b.paths) > maxPaths {
		return f, t.Errorf("%s is one path too many; a filter may have %d different paths into the data", t.Text, maxPaths)
	}
	return f, nil
}

func extension(t Token) (field, error) {
	if len(t.steps) != 1 || t.steps[0].kind != toMember {
		return field{}, t.Errorf("write an extension as ext.NAME, such as ext.correlationid")
	}
	name := t.steps[0].name
	byName := event.Filter{Exact: map[string]string{name: "any"}}
	if byName.Validate() != nil {
		return field{}, t.Errorf("no extension can have the name %q; names have lower-case letters and digits", name)
	}
	if byName.CheckAttributes() != nil {
		return field{}, t.Errorf("%s is not an extension of the stored event; select by stream, position, actor or commit time instead", name)
	}
	return field{kind: fieldAttribute, key: name, isPath: true, trace: []byte(name)}, nil
}

func (b *whereBuilder) addTime(c *condition, t Token) error {
	if c.op == Prefix || c.op == Contains {
		return t.Errorf(`time is not a text; write a range, such as time >= "2026-03-01" and time < "2026-04-01"`)
	}
	at, err := event.ParsePast(t.Text, b.now)
	if err != nil || t.Kind != Text {
		return t.Errorf(`%s is not a time in quotation marks; write "2026-12-18 10:00", or how long ago, such as "1d"`, t.Text)
	}
	if _, err := event.ParseTime(t.Text); err != nil {
		if b.now.IsZero() {
			return t.Errorf(`%q is a relative time, which a filter that lasts cannot have; write a time such as "2026-12-18 10:00"`, t.Text)
		}
		b.relative = true
	} else if len(t.Text) == len(time.DateOnly) {
		c.dates = append(c.dates, at)
	}
	c.times = append(c.times, at)
	return nil
}

func (c *condition) addValue(t Token) error {
	v := value{kind: kindText, text: []byte(t.Text)}
	switch {
	case t.Kind == Text:
	case c.op == Prefix || c.op == Contains:
		return t.Errorf("prefix and contains take a text in quotation marks; for an element of an array write data.list[*] = %s", t.Text)
	case isDecimal(v.text):
		v = numberOf(v.text)
		if v.hasHugeExponent() {
			return t.Errorf("the exponent of %s is too large", t.Text)
		}
	case t.Text != "true" && t.Text != "false" && t.Text != "null":
		return t.Errorf("%s is not a number, true, false or null; write a text in quotation marks", t.Text)
	case c.op != Equal:
		return t.Errorf("%s is neither less nor greater than anything; write = or !=", t.Text)
	default:
		v = valueOf(v.text)
	}
	c.values = append(c.values, v)
	c.kinds |= v.kind.set()
	if v.kind == kindTrue || v.kind == kindFalse {
		c.kinds |= kindTrue.set() | kindFalse.set()
	}
	return nil
}
