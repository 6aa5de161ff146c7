package attr

import (
	"cmp"
	"math"
	"math/big"
	"strconv"
	"strings"
)

// firstLarge is the first float64 that stands for more than one whole number.
const firstLarge = 1 << 53

// LargeNumber is a number from firstLarge on, or its negative. It keeps all digits before the point.
// The index has it under the nearest float64, so a list looks at its neighbours too.
//
// A float64 of that size in a row was stored below feature.ExactNumbers, and may have been rounded.
type LargeNumber struct {
	Nearest float64
	Digits  string
	// Loose says that a filter has it with an exponent or a point. Then it equals a rounded value too.
	Loose bool
}

// NumberValue returns the value of a decimal number's text, which f is nearest to.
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

// appendJSON uses an exponent only for a long number that loses nothing by it.
func (n LargeNumber) appendJSON(dst []byte) []byte {
	if math.Abs(n.Nearest) >= 1e21 && strconv.FormatFloat(n.Nearest, 'f', -1, 64) == n.Digits {
		return strconv.AppendFloat(dst, n.Nearest, 'g', -1, 64)
	}
	return append(dst, n.Digits...)
}

// CompareNumbers returns the order of two values; false: one is no number.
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
