package attr

import (
	"cmp"
	"math"
	"math/big"
	"strconv"
	"strings"
)

// firstLarge is the smallest float64 to which more than one integer is rounded.
const firstLarge = 1 << 53

// LargeNumber is a number whose absolute value is at least firstLarge. It keeps all digits before the decimal point.
// The index of search attributes stores it under the nearest float64, so a search also visits runs with neighbouring
// values.
//
// A row may also hold such a number as a plain float64, if it was written before the cluster reached the level
// feature.ExactNumbers. That number may have been rounded.
type LargeNumber struct {
	Nearest float64
	Digits  string
	// Loose is true if the number was written with an exponent or a decimal point. In a filter, such a number also
	// matches a stored value that was rounded.
	Loose bool
}

// NumberValue converts a decimal number to a Value. f is the float64 that is nearest to text.
func NumberValue(text string, f float64) Value {
	if math.Abs(f) < firstLarge {
		return positiveZero(f)
	}
	exact, ok := new(big.Rat).SetString(text)
	if !ok {
		exact = new(big.Rat).SetFloat64(f)
	}
	whole := new(big.Int).Quo(exact.Num(), exact.Denom())
	nearest, _ := whole.Float64()
	if math.Abs(nearest) < firstLarge {
		return nearest
	}
	return LargeNumber{Nearest: nearest, Digits: whole.String(), Loose: strings.ContainsAny(text, ".eE")}
}

// appendJSON appends the number. It uses an exponent only if the number is very long and no digits are lost.
func (n LargeNumber) appendJSON(dst []byte) []byte {
	if math.Abs(n.Nearest) >= 1e21 && strconv.FormatFloat(n.Nearest, 'f', -1, 64) == n.Digits {
		return strconv.AppendFloat(dst, n.Nearest, 'g', -1, 64)
	}
	return append(dst, n.Digits...)
}

// CompareNumbers compares two values like cmp.Compare. ok is false if either value is not a number.
func CompareNumbers(a, b Value) (order int, ok bool) {
	x, okA := asLarge(a)
	y, okB := asLarge(b)
	if x.Nearest != y.Nearest || x.Digits == "" || y.Digits == "" {
		return cmp.Compare(x.Nearest, y.Nearest), okA && okB
	}
	order = cmp.Or(cmp.Compare(len(x.Digits), len(y.Digits)), cmp.Compare(x.Digits, y.Digits))
	if x.Nearest < 0 {
		order = -order
	}
	return order, true
}

// asLarge returns a float64 as a LargeNumber without digits.
func asLarge(v Value) (LargeNumber, bool) {
	if f, ok := v.(float64); ok {
		return LargeNumber{Nearest: f}, true
	}
	n, ok := v.(LargeNumber)
	return n, ok
}
