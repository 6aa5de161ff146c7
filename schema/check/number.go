package check

import (
	"bytes"
	"cmp"
	"math/big"
	"strconv"
)

// Limits of a number. To compare numbers with huge exponents takes seconds.
const (
	maxNumberBytes = 400
	maxExponent    = 400
)

// number is a JSON number as it was read. Most have few digits: they are compared without big.Rat.
type number struct {
	text []byte
	// floor is the greatest integer that is not above the number; fraction: the number is no
	// integer. Neither is set if large.
	floor    int64
	fraction bool
	// large: the number has an exponent, or more digits than an int64.
	large bool
}

func (r *reader) number() (n number, ok bool) {
	b, start := r.b, r.at
	i := start
	if i < len(b) && b[i] == '-' {
		i++
	}
	first := i
	for ; i < len(b) && isDigit(b[i]); i++ {
		if i-first < 18 {
			n.floor = n.floor*10 + int64(b[i]-'0')
		}
	}
	digits := i - first
	if digits == 0 || digits > 1 && b[first] == '0' {
		return n, r.refuse("a value is missing")
	}
	n.large = digits > 18
	if i < len(b) && b[i] == '.' {
		point := i
		for i++; i < len(b) && isDigit(b[i]); i++ {
			n.fraction = n.fraction || b[i] != '0'
		}
		if i == point+1 {
			return n, r.refuse("a number ends with a point")
		}
	}
	exponent := 0
	if i < len(b) && b[i]|0x20 == 'e' {
		n.large = true
		if i, exponent = readExponent(b, i+1); i < 0 {
			return n, r.refuse("a number ends within its exponent")
		}
	}
	n.text = b[start:i]
	if len(n.text) > maxNumberBytes || exponent > maxExponent {
		return n, r.refuse("a number has more than %d characters, or an exponent beyond %d", maxNumberBytes, maxExponent)
	}
	if b[start] == '-' {
		n.floor = -n.floor
		if n.fraction {
			n.floor--
		}
	}
	r.at = i
	return n, true
}

// readExponent reads the digits after an e. It returns the index after them, -1 if there are
// none, and their number without its sign, or something above maxExponent.
func readExponent(b []byte, i int) (end, exponent int) {
	if i < len(b) && (b[i] == '+' || b[i] == '-') {
		i++
	}
	first := i
	for ; i < len(b) && isDigit(b[i]); i++ {
		exponent = min(exponent*10+int(b[i]-'0'), maxExponent+1)
	}
	if i == first {
		return -1, 0
	}
	return i, exponent
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// isInteger reports whether the number has no fraction: 1.0 and 1e3 have none.
func (n number) isInteger() bool {
	if n.large {
		return n.rat().IsInt()
	}
	return !n.fraction
}

// compare returns -1, 0 or 1 as n is less than m, equal or more.
func (n number) compare(m number) int {
	switch {
	case n.large || m.large || n.fraction && m.fraction && n.floor == m.floor:
		return n.rat().Cmp(m.rat())
	case n.floor != m.floor || n.fraction == m.fraction:
		return cmp.Compare(n.floor, m.floor)
	case n.fraction:
		return 1
	default:
		return -1
	}
}

// appendKey appends bytes that are the same for equal numbers: the digits without zeros at their ends,
// and the exponent. It looks only at the text.
func (n number) appendKey(b []byte) []byte {
	digits, exponent := n.text, 0
	if i := bytes.IndexAny(digits, "eE"); i >= 0 {
		_, exponent = readExponent(digits, i+1)
		if digits[i+1] == '-' {
			exponent = -exponent
		}
		digits = digits[:i]
	}
	start, inFraction := len(b), false
	for _, c := range digits {
		if inFraction {
			exponent--
		}
		inFraction = inFraction || c == '.'
		if isDigit(c) && (c != '0' || len(b) > start) {
			b = append(b, c)
		}
	}
	if len(b) == start {
		return append(b, '0')
	}
	for ; b[len(b)-1] == '0'; exponent++ {
		b = b[:len(b)-1]
	}
	if digits[0] == '-' {
		b = append(b, '-')
	}
	return strconv.AppendInt(append(b, 'e'), int64(exponent), 10)
}

func (n number) rat() *big.Rat {
	r, _ := new(big.Rat).SetString(string(n.text)) // reader.number has checked it
	return r
}

// parseNumber returns the number of a text, false if it is none as JSON has it.
func parseNumber(s string) (number, bool) {
	r := newReader([]byte(s), 0)
	n, ok := r.number()
	return n, ok && r.at == len(r.b)
}
