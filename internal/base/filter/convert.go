package filter

import (
	"slices"
	"time"
)

// operand is a side of <, <=, > or >=.
type operand struct {
	value
	// meant is the number or the time that a string spells. Otherwise it is the value itself.
	meant value
}

func operandOf(v value) operand { return operand{v, meaningOf(v)} }

func compareMeanings(a, b operand) int { return compare(a.meant, b.meant) }

func meaningOf(v value) value {
	if v.kind != kindText {
		return v
	}
	if at, ok := readTime(v.text); ok {
		return timeValue(at)
	}
	if isDecimal(v.text) {
		return numberOf(v.text)
	}
	return v
}

func timeValue(t time.Time) value {
	return value{kind: kindTime, exponent: t.Unix(), nanos: int32(t.Nanosecond())}
}

// isDecimal reports whether b is a number as a filter may write it, such as -7, 007, .5 or 1E+3.
func isDecimal(b []byte) bool {
	skipSign := func(i int) int {
		if c := byteAt(b, i); c == '+' || c == '-' {
			return i + 1
		}
		return i
	}
	begin := skipSign(0)
	i := skipDigits(b, begin)
	if point := max(i, begin); byteAt(b, point) == '.' {
		if i != malformed {
			i++
		}
		i = max(i, skipDigits(b, point+1))
	}
	if c := byteAt(b, i); c == 'e' || c == 'E' {
		i = skipDigits(b, skipSign(i+1))
	}
	return i == len(b)
}

// extremes returns the operands that decide each ordering of a list: for each type, the least and the
// greatest, both as written and as meant. So the cost is not the product of comparisons and elements.
func extremes(list []value) (kept []operand) {
	for _, v := range list {
		o := operandOf(v)
		i := slices.IndexFunc(kept, func(k operand) bool { return k.kind == o.kind && k.meant.kind == o.meant.kind })
		if i < 0 {
			kept = append(kept, o, o, o, o)
			continue
		}
		for _, direction := range [...]int{-1, 1} {
			if compare(o.value, kept[i].value) == direction {
				kept[i] = o
			}
			if compare(o.meant, kept[i+1].meant) == direction {
				kept[i+1] = o
			}
			i += 2
		}
	}
	return kept
}
