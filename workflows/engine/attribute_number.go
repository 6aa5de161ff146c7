package engine

import (
	"cmp"
	"errors"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// firstLarge is the first float64 that stands for more than one whole number.
const firstLarge = 1 << 53

// storedLarge marks a largeNumber in a row, in the place of an attributeType.
const storedLarge = 4

// largeNumber is a number from firstLarge on, or its negative. It keeps all digits before the point.
// The index has it under the nearest float64, so a list looks at its neighbours too.
//
// A float64 of that size in a row was stored below feature.ExactNumbers, and may have been rounded.
type largeNumber struct {
	nearest float64
	digits  string
	// loose says that a filter has it with an exponent or a point. Then it equals a rounded value too.
	loose bool
}

func exactNumbers(tx *core.Tx) bool { return tx.Feature() >= feature.ExactNumbers }

// numberValue returns the value of a decimal number's text, which f is nearest to.
func numberValue(text string, f float64) value {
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
	return largeNumber{nearest: nearest, digits: whole.String(), loose: strings.ContainsAny(text, ".eE")}
}

// appendJSON uses an exponent only for a long number that loses nothing by it.
func (n largeNumber) appendJSON(dst []byte) []byte {
	if math.Abs(n.nearest) >= 1e21 && strconv.FormatFloat(n.nearest, 'f', -1, 64) == n.digits {
		return strconv.AppendFloat(dst, n.nearest, 'g', -1, 64)
	}
	return append(dst, n.digits...)
}

// compareNumbers returns the order of two values; false: one is no number.
func compareNumbers(a, b value) (order int, ok bool) {
	x, okA := asLarge(a)
	y, okB := asLarge(b)
	if x.nearest != y.nearest || x.digits == "" || y.digits == "" {
		return cmp.Compare(x.nearest, y.nearest), okA && okB
	}
	order = cmp.Or(cmp.Compare(len(x.digits), len(y.digits)), cmp.Compare(x.digits, y.digits))
	if x.nearest < 0 {
		order = -order
	}
	return order, true
}

// asLarge returns a float64 as a largeNumber without digits.
func asLarge(v value) (largeNumber, bool) {
	if f, ok := v.(float64); ok {
		return largeNumber{nearest: f}, true
	}
	n, ok := v.(largeNumber)
	return n, ok
}

// undecided is the error of a comparison with a rounded value. Another part of the filter may still decide.
type undecided struct{ why *event.Error }

func (u undecided) Error() string { return u.why.Error() }
func (u undecided) Unwrap() error { return u.why }

func isUndecided(err error) bool { return errors.As(err, new(undecided)) }

// checkRounded refuses to guess whether a rounded attribute was the number that a filter has.
func checkRounded(r *run, name string, have, want value) error {
	n, large := want.(largeNumber)
	if !large || n.loose || have != value(n.nearest) {
		return nil
	}
	return undecided{event.Errorf(event.CodeCheckFailed,
		"filter: an older edri has rounded the attribute %s of run %s to %g, so it may or may not be %s; "+
			"write %[3]g to find all such runs, or leave them out by id, status or started", name, r.name(), n.nearest, n.digits)}
}
