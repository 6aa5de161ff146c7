package sqldb

import (
	"errors"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
	"github.com/edri-io/edri/internal/base/warnings"
)

// registerSum replaces sum, with which 0.1 and 0.2 give 0.30000000000000004, and avg.
func (db *DB) registerSum() error {
	newSum := func() sqlite3.AggregateFunction { return &sum{statement: db.current, name: "sum"} }
	newAverage := func() sqlite3.AggregateFunction { return &average{sum{statement: db.current, name: "avg"}} }
	return errors.Join(
		db.conn.CreateWindowFunction("sum", 1, pureFunction, newSum),
		db.conn.CreateWindowFunction("avg", 1, pureFunction, newAverage),
	)
}

// average divides an exact sum, so it rounds only once.
type average struct{ sum }

// Value returns the average.
func (a *average) Value(ctx sqlite3.Context) {
	if a.values > 0 {
		f, _ := new(big.Rat).Quo(a.exact(), big.NewRat(a.values, 1)).Float64()
		ctx.ResultFloat(f)
	}
}

// sum adds floats as the decimal numbers that they print as.
type sum struct {
	statement  *statement
	name       string // of the function
	integers   big.Int
	millionths big.Int // of the floats with few digits, which are faster to add this way
	fractions  big.Rat // the other floats
	// These count the values in the window. A long float is the result of a division or the like, so it is rounded already.
	values, floats, longFloats int64
}

var _ sqlite3.WindowFunction = (*sum)(nil)

// Step adds a value.
func (s *sum) Step(_ sqlite3.Context, args ...sqlite3.Value) { s.add(args[0], 1) }

// Inverse takes a value out of the window.
func (s *sum) Inverse(_ sqlite3.Context, args ...sqlite3.Value) { s.add(args[0], -1) }

func (s *sum) add(value sqlite3.Value, sign int64) {
	if value.Type() == sqlite3.NULL {
		return
	}
	s.values += sign
	isLongText := value.Type() == sqlite3.TEXT && len(value.RawText()) > floatDigits+1
	switch value.NumericType() {
	case sqlite3.INTEGER:
		n := big.NewInt(value.Int64())
		if sign < 0 {
			n.Neg(n)
		}
		s.integers.Add(&s.integers, n)
		return
	case sqlite3.FLOAT:
		if isLongText {
			s.statement.warn(warnings.SQLRoundedNumber, "%s rounds numbers that are texts to %d digits; decimal_sum keeps all digits", s.name, floatDigits)
		}
	default:
		s.statement.warn(warnings.SQLMixedTypes, "%s counts %.40q as %v, because it is not a number", s.name, value.Text(), value.Float())
	}
	f := value.Float()
	if math.IsInf(f, 0) {
		s.refuse()
		return
	}
	s.floats += sign
	millionths := math.Round(f * 1e6)
	if math.Abs(millionths) < 1e15 && millionths/1e6 == f {
		s.millionths.Add(&s.millionths, big.NewInt(sign*int64(millionths)))
		return
	}
	decimal, digits := decimalOf(f * float64(sign))
	s.fractions.Add(&s.fractions, decimal)
	if digits > floatDigits {
		s.longFloats += sign
	}
}

// Value returns the sum.
func (s *sum) Value(ctx sqlite3.Context) {
	switch {
	case s.values == 0:
	case s.floats == 0 && s.integers.IsInt64():
		ctx.ResultInt64(s.integers.Int64())
	case s.floats == 0:
		s.refuse()
	default:
		exact := s.exact()
		f, _ := exact.Float64()
		if math.IsInf(f, 0) {
			s.refuse()
			return
		}
		shown, digits := decimalOf(f)
		if s.longFloats > 0 && digits > floatDigits && s.statement.sumsProducts() {
			s.statement.warn(warnings.SQLRoundedNumber, "* rounds fractions, so the last digits of the sum %v may be wrong; decimal_sum(decimal_mul(a, b)) is exact", f)
		}
		if s.longFloats == 0 && shown.Cmp(exact) != 0 {
			s.statement.warn(warnings.SQLRoundedNumber, "a sum was rounded to %v; decimal_sum keeps all digits", f)
		}
		ctx.ResultFloat(f)
	}
}

// sumsProducts reports whether a product reaches a sum, also through an alias or a view.
func (s *statement) sumsProducts() bool {
	seen := map[*flow.Origin]bool{} // ends the cycle of a recursive query
	var hasProduct func(flow.Input) bool
	hasProduct = func(in flow.Input) bool {
		if in.Kind != flow.Call || seen[in.Origin] {
			return false
		}
		seen[in.Origin] = true
		return in.Name == "*" || slices.ContainsFunc(slices.Concat(in.Args...), hasProduct)
	}
	return slices.ContainsFunc(s.uses.Calls, func(call *flow.Origin) bool {
		return call.Name == "sum" && hasProduct(flow.Input{Origin: call})
	})
}

func (s *sum) exact() *big.Rat {
	total := new(big.Rat).SetInt(&s.integers)
	total.Add(total, new(big.Rat).SetFrac(&s.millionths, big.NewInt(1e6)))
	return total.Add(total, &s.fractions)
}

func (s *sum) refuse() {
	s.statement.fail(s.statement.mistake(s.name, "the sum is too large for SQLite", "decimal_sum keeps all digits, and total rounds"))
}

// decimalOf returns the shortest decimal number that gives a finite float, and the number of its digits.
func decimalOf(f float64) (decimal *big.Rat, digits int) {
	text := strconv.FormatFloat(f, 'e', -1, 64)
	decimal, _ = new(big.Rat).SetString(text)
	return decimal, max(strings.IndexByte(strings.TrimPrefix(text, "-"), 'e')-1, 1)
}
