package flow

import (
	"cmp"
	"math"
	"slices"
)

// OriginKind says which fields of an Origin are set.
type OriginKind int

// The kinds of origins.
const (
	Constant OriginKind = iota // Value
	Number                     // a row id or a count
	Virtual                    // Column of the virtual table with the handle Name, which got Args
	Stored                     // Column of the table or index at the page Root of Database
	Call                       // the function or operator Name, with Args
)

// Origin is a place where values enter a statement or are computed. In a recursive query, it may be among its own Args.
type Origin struct {
	Kind                   OriginKind
	Value                  any // an int64, a float64 or a string
	Name                   string
	Args                   []Operand
	Database, Root, Column int
}

// Affinity is the conversion that SQLite applies to a value before it compares or stores it.
type Affinity int

// The affinities.
const (
	Unchanged Affinity = iota
	ToText
	ToNumber
)

// Input is an origin, and the changes of its values on their way to an operand.
type Input struct {
	*Origin
	Affinity Affinity
	NotNull  bool // nulls are replaced on the way
}

// Operand has all inputs that may reach one place.
type Operand []Input

func (o Operand) includes(other Operand) bool {
	for _, in := range other {
		if !slices.ContainsFunc(o, func(own Input) bool { return own.Origin == in.Origin }) {
			return false
		}
	}
	return true
}

var (
	operators = map[string]string{"Add": "+", "Subtract": "-", "Multiply": "*", "Divide": "/", "Remainder": "%", "Concat": "||"}
	casts     = map[int]string{'A': "blob", 'B': "text", 'C': "numeric", 'D': "integer", 'E': "real"}
	// selecting are the functions that return one of their inputs.
	selecting = []string{"min", "max", "mode", "first_value", "last_value", "nth_value"}
)

// with adds the affinity at an index of SQLite's letters for affinities. A trace runs backwards, so an existing affinity stays.
func (in Input) with(letters string, i int) Input {
	if i < len(letters) && letters[i] >= 'B' {
		in.Affinity = cmp.Or(in.Affinity, min(Affinity(letters[i]-'A'), ToNumber))
	}
	return in
}

// trace collects the inputs of one operand. The parameter "way" of its methods is an Input that has no Origin yet.
type trace struct {
	*program
	seen  map[visit]bool
	found Operand
}

type visit struct {
	at, register, field int
	way                 Input
}

// whole stands for a register's value, and not for a field of the record in it.
const whole = -1

// operand returns the inputs of a register before an address.
func (p *program) operand(register, field, at int, way Input) Operand {
	t := trace{program: p, seen: map[visit]bool{}}
	t.register(register, field, at, way)
	return t.found
}

func (p *program) value(register, at int) Operand { return p.operand(register, whole, at, Input{}) }

func (p *program) values(first, count, at int) (list []Operand) {
	for i := range count {
		list = append(list, p.value(first+i, at))
	}
	return list
}

// columnOf returns the inputs of a cursor's column.
func (p *program) columnOf(cursor, column, at int) Operand {
	t := trace{program: p, seen: map[visit]bool{}}
	t.column(cursor, column, at, Input{})
	return t.found
}

func (t *trace) register(register, field, at int, way Input) {
	for _, w := range t.lastWrites(register, at) {
		v := visit{w.at, register, field, way}
		v.way.NotNull = way.NotNull || w.notNull
		if !t.seen[v] {
			t.seen[v] = true
			t.follow(v)
		}
	}
}

func (t *trace) follow(v visit) {
	in := t.code[v.at]
	name, _ := in.function()
	switch {
	case in.is("Copy", "SCopy", "IntCopy", "Move"):
		t.register(in.P1+v.register-in.P2, v.field, v.at, v.way)
	case v.field != whole:
		if in.is("MakeRecord") && v.field < in.P2 {
			t.register(in.P1+v.field, whole, v.at, v.way.with(in.P4, v.field))
		} else if in.is("RowData", "SorterData") {
			t.column(in.P1, v.field, v.at, v.way)
		}
	case in.is("Affinity"):
		t.register(v.register, whole, v.at, v.way.with(in.P4, v.register-in.P1))
	case in.is("Column"):
		t.column(in.P1, in.P2, v.at, v.way)
	case in.is("AggFinal", "AggValue") && slices.Contains(selecting, name):
		step := t.steps[in.P1]
		t.register(t.code[step].P2, whole, step, v.way)
	case in.is("AggFinal", "AggValue"):
		t.add(t.origin(t.steps[in.P1]), v.way)
	case in.is("Function") && slices.Contains(selecting, name):
		for i := range t.argumentCount(v.at) {
			t.register(in.P2+i, whole, v.at, v.way)
		}
	default:
		t.add(t.origin(v.at), v.way)
	}
}

func (t *trace) column(cursor, column, at int, way Input) {
	cursor = t.original(cursor)
	switch open := t.opens[cursor]; open.Op {
	case "OpenRead", "OpenWrite", "ReopenIdx":
		key := [2]int{cursor, column}
		if t.stored[key] == nil {
			t.stored[key] = &Origin{Kind: Stored, Database: open.P3, Root: open.P2, Column: column}
		}
		t.add(t.stored[key], way)
	case "OpenPseudo":
		t.register(open.P2, column, at, way)
	default:
		for _, insert := range t.inserts[cursor] {
			t.register(t.code[insert].P2, column, insert, way)
		}
	}
}

func (t *trace) add(o *Origin, way Input) {
	if o != nil {
		way.Origin = o
		t.found = append(t.found, way)
	}
}

// origin describes the result of an instruction, or returns nil.
func (p *program) origin(at int) *Origin {
	if o, ok := p.origins[at]; ok {
		return o
	}
	o := &Origin{}
	p.origins[at] = o
	switch in := p.code[at]; in.Op {
	case "Integer":
		o.Value = int64(in.P1)
	case "Int64":
		o.Value = int64(in.bits())
	case "Real":
		o.Value = math.Float64frombits(in.bits())
	case "String8":
		o.Value = in.P4
	case "Rowid", "IdxRowid", "Count", "Variable":
		o.Kind = Number
	case "VColumn":
		filter := p.filters[in.P1] // the number of its arguments is set just before it
		args := p.values(p.code[filter].P3+2, p.get(filter-1).P1, filter)
		*o = Origin{Kind: Virtual, Name: p.opens[in.P1].P4, Column: in.P2, Args: args}
	case "Function", "PureFunc":
		name, _ := in.function()
		*o = Origin{Kind: Call, Name: name, Args: p.values(in.P2, p.argumentCount(at), at)}
	case "AggStep":
		name, _ := in.function()
		*o = Origin{Kind: Call, Name: name, Args: p.values(in.P2, in.P5, at)}
	case "Cast":
		*o = Origin{Kind: Call, Name: "cast as " + casts[in.P2], Args: p.values(in.P1, 1, at)}
	case "Add", "Subtract", "Multiply", "Divide", "Remainder", "Concat":
		*o = Origin{Kind: Call, Name: operators[in.Op], Args: []Operand{p.value(in.P2, at), p.value(in.P1, at)}}
	default:
		p.origins[at] = nil
	}
	return p.origins[at]
}
