package check

import (
	"regexp/syntax"
	"unicode/utf8"
)

// visitsPerStep is how many instructions of a pattern run in the time of a step.
const visitsPerStep = 100

// matcher runs a compiled pattern and counts the instructions that it visits. Package regexp cannot
// tell its work. The worst case, the pattern's size for each character, would be a hundred times too
// much for ^[a-z]{1,255}$. A matcher belongs to one goroutine.
type matcher struct {
	expr  string
	prog  *syntax.Prog
	count *counter

	// visited has for each instruction the last round that came to it. A round reads one character.
	visited    []uint64
	round      uint64
	todo, next []uint32
}

// String returns the pattern as it was written.
func (m *matcher) String() string { return m.expr }

// MatchString reports whether the text has a match. It follows all ways through the pattern at once.
func (m *matcher) MatchString(s string) bool {
	if m.visited == nil {
		m.visited = make([]uint64, len(m.prog.Inst))
	}
	m.count.add(1)
	anchored := m.prog.StartCond()&syntax.EmptyBeginText != 0
	m.todo = append(m.todo[:0], uint32(m.prog.Start))
	for before, visits := rune(-1), 0; len(m.todo) > 0; {
		char, size := utf8.DecodeRuneInString(s)
		if size == 0 {
			char = -1
		}
		found, n := m.read(before, char)
		visits += n
		m.count.add(visits / visitsPerStep)
		if found || size == 0 {
			return found
		}
		if !anchored {
			m.next = append(m.next, uint32(m.prog.Start))
		}
		m.todo, m.next = m.next, m.todo
		before, s, visits = char, s[size:], visits%visitsPerStep
	}
	return false
}

// read runs the instructions of m.todo up to a character, which is -1 at the end of the text. It puts
// the instructions behind the character into m.next.
func (m *matcher) read(before, char rune) (found bool, visits int) {
	m.round++
	m.next = m.next[:0]
	for len(m.todo) > 0 {
		at := m.todo[len(m.todo)-1]
		m.todo = m.todo[:len(m.todo)-1]
		if m.visited[at] == m.round {
			continue
		}
		m.visited[at] = m.round
		visits++
		switch inst := &m.prog.Inst[at]; inst.Op {
		case syntax.InstMatch:
			return true, visits
		case syntax.InstFail:
		case syntax.InstAlt, syntax.InstAltMatch:
			m.todo = append(m.todo, inst.Out, inst.Arg)
		case syntax.InstCapture, syntax.InstNop:
			m.todo = append(m.todo, inst.Out)
		case syntax.InstEmptyWidth:
			if inst.MatchEmptyWidth(before, char) {
				m.todo = append(m.todo, inst.Out)
			}
		default:
			if char >= 0 && inst.MatchRune(char) {
				m.next = append(m.next, inst.Out)
			}
		}
	}
	return false, visits
}
