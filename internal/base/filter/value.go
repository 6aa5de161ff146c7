package filter

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// value is a value of an event or of a filter, ready to be compared.
type value struct {
	kind valueKind
	// A number is sign × 0.text × 10^exponent. Its text begins and ends with a digit other than 0, and
	// may contain a point, which means nothing. Zero has no sign, text or exponent.
	// A time has its seconds since 1970 in exponent.
	sign     int8
	nanos    int32
	exponent int64
	text     []byte
}

type valueKind uint8

const (
	kindText valueKind = iota
	kindNumber
	kindTrue
	kindFalse
	kindNull
	kindNested // an object or array, which only exists
	kindTime   // only as the meaning of a text
)

// kindSet has a bit for each valueKind.
type kindSet uint8

func (k valueKind) set() kindSet { return 1 << k }

func (s kindSet) has(k valueKind) bool { return s&k.set() != 0 }

// An exponent in data counts as at most maxDataExponent. That changes no result, because the
// exponents of filters are far smaller.
const (
	maxFilterExponent = 1e15
	maxDataExponent   = 1e17
)

// valueOf converts valid JSON.
func valueOf(json []byte) value {
	switch json[0] {
	case '"':
		return value{kind: kindText, text: Unquote(json)}
	case 't':
		return value{kind: kindTrue}
	case 'f':
		return value{kind: kindFalse}
	case 'n':
		return value{kind: kindNull}
	case '{', '[':
		return value{kind: kindNested}
	}
	return numberOf(json)
}

// numberOf converts a decimal number.
func numberOf(b []byte) value {
	v := value{kind: kindNumber}
	v.sign, b = cutSign(b)
	point := len(b)
	for i, c := range b {
		if c == '.' {
			point = i
		} else if c > '9' {
			v.exponent = exponentOf(b[i+1:])
			b, point = b[:i], min(point, i)
			break
		}
	}
	first, last := 0, len(b)-1
	for first <= last && b[first] <= '0' {
		first++
	}
	if first > last {
		return value{kind: kindNumber}
	}
	for b[last] <= '0' {
		last--
	}
	v.text = b[first : last+1]
	v.exponent += int64(point - first)
	if first > point {
		v.exponent++
	}
	return v
}

func cutSign(b []byte) (sign int8, rest []byte) {
	switch b[0] {
	case '-':
		return -1, b[1:]
	case '+':
		return 1, b[1:]
	}
	return 1, b
}

func exponentOf(b []byte) (n int64) {
	sign, b := cutSign(b)
	for _, c := range b {
		n = min(n*10+int64(c-'0'), maxDataExponent)
	}
	return n * int64(sign)
}

func (v value) hasHugeExponent() bool { return max(v.exponent, -v.exponent) > maxFilterExponent }

// CanonicalNumber returns one text for all spellings of a valid JSON number: 70.5 for 70.50 and 7.05e1.
func CanonicalNumber(json []byte) string {
	const maxZeros = 20
	v := numberOf(json)
	text := strings.Replace(string(v.text), ".", "", 1)
	zeros := v.exponent - int64(len(text))
	switch {
	case v.sign == 0:
		return "0"
	case v.hasHugeExponent():
		return string(json)
	case zeros > maxZeros || v.exponent < -maxZeros:
		text += "e" + strconv.FormatInt(zeros, 10)
	case zeros >= 0:
		text += strings.Repeat("0", int(zeros))
	case v.exponent > 0:
		text = text[:v.exponent] + "." + text[v.exponent:]
	default:
		text = "0." + strings.Repeat("0", int(-v.exponent)) + text
	}
	if v.sign < 0 {
		return "-" + text
	}
	return text
}

// compare orders values by kind, and then by size.
func compare(a, b value) int {
	switch {
	case a.kind != b.kind:
		return cmp.Compare(a.kind, b.kind)
	case a.kind == kindTime:
		return cmp.Or(cmp.Compare(a.exponent, b.exponent), cmp.Compare(a.nanos, b.nanos))
	case a.kind != kindNumber:
		return bytes.Compare(a.text, b.text)
	case a.sign != b.sign:
		return cmp.Compare(a.sign, b.sign)
	case a.exponent != b.exponent:
		return int(a.sign) * cmp.Compare(a.exponent, b.exponent)
	}
	return int(a.sign) * compareDigits(a.text, b.text)
}

func compareDigits(a, b []byte) int {
	for len(a) > 0 && len(b) > 0 {
		switch {
		case a[0] == b[0]:
			a, b = a[1:], b[1:]
		case a[0] == '.':
			a = a[1:]
		case b[0] == '.':
			b = b[1:]
		default:
			return cmp.Compare(a[0], b[0])
		}
	}
	return cmp.Compare(len(a), len(b))
}

// holdsForAny reports whether "have op want" holds for any value of the list.
func (o Op) holdsForAny(list []value, want value) bool {
	return slices.ContainsFunc(list, func(have value) bool {
		switch {
		case have.kind != want.kind:
			return false
		case o == Prefix:
			return bytes.HasPrefix(have.text, want.text)
		case o == Contains:
			return bytes.Contains(have.text, want.text)
		}
		return o.Accepts(compare(have, want))
	})
}

// sortValues sorts a list and removes its duplicates.
func sortValues(list []value) []value {
	slices.SortFunc(list, compare)
	return slices.CompactFunc(list, func(a, b value) bool { return compare(a, b) == 0 })
}

// neighbors returns the values of a sorted list that are nearest to v. If a comparison with v other than
// Contains holds for any value of the list, it holds for a neighbor.
func neighbors(sorted []value, v value) []value {
	i, _ := slices.BinarySearchFunc(sorted, v, compare)
	return sorted[max(i-1, 0):min(i+2, len(sorted))]
}
