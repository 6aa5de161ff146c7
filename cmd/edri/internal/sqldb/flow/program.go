package flow

import (
	"slices"
	"strconv"
	"strings"
)

// Instruction is a row of EXPLAIN.
type Instruction struct {
	Op             string
	P1, P2, P3, P5 int
	P4             string
}

// The opcodes that may jump to P2, and the opcodes that write one register.
var (
	jumps = strings.Fields(`Init Goto Gosub InitCoroutine Yield Jump Once If IfNot IsNull NotNull IsType IfNullRow MustBeInt
		Eq Ne Lt Le Gt Ge ElseEq SeekLT SeekLE SeekGE SeekGT SeekScan SeekRowid IdxLE IdxGT IdxLT IdxGE IfNotOpen IfNoHope
		NoConflict NotFound Found NotExists Last IfSizeBetween IfEmpty SorterSort Sort Rewind SorterNext Prev Next SorterCompare
		RowSetRead RowSetTest Program FkIfZero IfPos IfNotZero DecrJumpZero Filter SequenceTest VFilter VNext`)
	writesP1 = strings.Fields("Cast AggFinal SoftNull")
	writesP2 = strings.Fields(`Integer Int64 Real String8 String Blob Variable BeginSubrtn Rowid IdxRowid NewRowid Sequence Count
		Not BitNot IsTrue ZeroOrNull RowData SorterData OffsetLimit SCopy IntCopy VInitIn`)
	writesP3 = strings.Fields(`Column VColumn Function PureFunc Add Subtract Multiply Divide Remainder Concat And Or
		BitAnd BitOr ShiftLeft ShiftRight MakeRecord AggValue RowSetRead IfNullRow`)
)

func (in Instruction) is(ops ...string) bool { return slices.Contains(ops, in.Op) }

// written returns the registers that the instruction writes.
func (in Instruction) written() (first, count int) {
	switch {
	case in.is(writesP1...):
		return in.P1, 1
	case in.is(writesP2...):
		return in.P2, 1
	case in.is(writesP3...):
		return in.P3, 1
	case in.is("Null"):
		return in.P2, max(in.P3-in.P2, 0) + 1
	case in.is("Copy"):
		return in.P2, in.P3 + 1
	case in.is("Move"):
		return in.P2, in.P3
	case in.is("Affinity"):
		return in.P1, in.P2
	}
	return 0, 0
}

// bits returns a constant of 64 bits.
func (in Instruction) bits() uint64 { return uint64(in.P3)<<32 | uint64(uint32(in.P1)) }

// function reads a P4 such as "max(1)". The count is negative if the function takes any number of arguments.
func (in Instruction) function() (name string, count int) {
	name, rest, _ := strings.Cut(in.P4, "(")
	count, _ = strconv.Atoi(strings.TrimSuffix(rest, ")"))
	return name, count
}

// keys reads the collations from a P4 such as "k(2,-B,NOCASE)". A minus marks a descending key.
func (in Instruction) keys() []string {
	return strings.Split(strings.TrimSuffix(in.P4, ")"), ",")[1:]
}

// program has a statement's instructions, and indexes of their addresses.
type program struct {
	code []Instruction
	// before has the addresses that may run just before an address. The address -r stands for a jump through register r.
	before  map[int][]int
	writers map[int][]int       // by register
	opens   map[int]Instruction // by cursor
	inserts map[int][]int       // by cursor
	filters map[int]int         // by cursor
	steps   map[int]int         // by the register of an aggregate
	origins map[int]*Origin     // by address
	stored  map[[2]int]*Origin  // by cursor and column
}

func newProgram(code []Instruction) *program {
	p := &program{
		code: code, before: map[int][]int{}, writers: map[int][]int{}, opens: map[int]Instruction{},
		inserts: map[int][]int{}, filters: map[int]int{}, steps: map[int]int{},
		origins: map[int]*Origin{}, stored: map[[2]int]*Origin{},
	}
	for at, in := range code {
		p.link(at, in)
		first, count := in.written()
		for register := first; register < first+count; register++ {
			p.writers[register] = append(p.writers[register], at)
		}
		switch {
		case strings.Contains(in.Op, "Open") && !in.is("IfNotOpen"), in.is("ReopenIdx"):
			p.opens[in.P1] = in
		case in.is("Insert", "IdxInsert", "SorterInsert"):
			cursor := p.original(in.P1)
			p.inserts[cursor] = append(p.inserts[cursor], at)
		case in.is("VFilter"):
			p.filters[in.P1] = at
		case in.is("AggStep"):
			p.steps[in.P3] = at
		}
	}
	return p
}

// link records where the program may go on after an instruction.
func (p *program) link(at int, in Instruction) {
	edge := func(from, to int) { p.before[to] = append(p.before[to], from) }
	if in.P2 > 0 && in.is(jumps...) {
		edge(at, in.P2)
	}
	switch in.Op {
	case "Init", "Goto", "Halt", "EndCoroutine":
	case "Jump":
		edge(at, in.P1)
		edge(at, in.P3)
	case "Gosub":
		edge(-in.P1, at+1)
	case "InitCoroutine":
		edge(-in.P1, in.P3)
		edge(at, at+1)
	case "Yield":
		edge(at, -in.P1)
		edge(-in.P1, at+1)
	case "Return":
		edge(at, -in.P1)
		if in.P3 == 1 {
			edge(at, at+1)
		}
	default:
		edge(at, at+1)
	}
}

// get returns the zero instruction for an address outside the program.
func (p *program) get(at int) Instruction {
	if at < 0 || at >= len(p.code) {
		return Instruction{}
	}
	return p.code[at]
}

// original returns the first cursor of a temporary table that has several.
func (p *program) original(cursor int) int {
	if open := p.opens[cursor]; open.is("OpenDup") {
		return open.P2
	}
	return cursor
}

// write is an instruction that gives a register its value.
type write struct {
	at int
	// notNull is true if a null from this instruction does not arrive, as with the first argument of coalesce.
	notNull bool
}

// lastWrites returns the writes whose value a register may have before an address.
func (p *program) lastWrites(register, at int) (found []write) {
	writers := p.writers[register]
	if len(writers) == 1 {
		return []write{{at: writers[0]}}
	}
	seen := map[write]bool{}
	for queue := []write{{at: at}}; len(queue) > 0; queue = queue[1:] {
		for _, from := range p.before[queue[0].at] {
			in := p.get(from)
			w := write{from, queue[0].notNull || in.is("NotNull") && in.P1 == register && in.P2 == queue[0].at}
			if seen[w] {
				continue
			}
			seen[w] = true
			if _, writes := slices.BinarySearch(writers, from); writes {
				found = append(found, w)
			} else {
				queue = append(queue, w)
			}
		}
	}
	return found
}

// argumentCount returns the number of a call's arguments, which EXPLAIN omits if it is variable. The arguments
// are in consecutive registers. The mask in P1 marks the constants, and the code just before the call computes the rest.
func (p *program) argumentCount(at int) int {
	const maskBits = 32
	call := p.code[at]
	if _, count := call.function(); count >= 0 || call.P2 == 0 {
		return max(count, 0)
	}
	computed := -1 // the last write of an argument so far
	for count := 0; ; count++ {
		writers := p.writers[call.P2+count]
		i, _ := slices.BinarySearch(writers, at)
		if i > 0 && writers[i-1] >= computed {
			computed = writers[i-1]
		} else if call.P1>>count&1 == 0 || count >= maskBits {
			return count
		}
	}
}
