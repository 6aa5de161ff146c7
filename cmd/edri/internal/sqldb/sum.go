package sqldb

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"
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
	// These count the values in the window.
	values, floats int64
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
	var text string
	if value.Type() == sqlite3.TEXT {
		text = value.Text() // NumericType converts the value
	}
	switch value.NumericType() {
	case sqlite3.INTEGER:
		n := big.NewInt(value.Int64())
		if sign < 0 {
			n.Neg(n)
		}
		s.integers.Add(&s.integers, n)
		return
	case sqlite3.FLOAT:
		if _, exact := parseFloat(strings.TrimSpace(text)); len(text) > floatDigits+1 && !exact {
			s.statement.refuse("%s would round %.40q; decimal_sum keeps all digits", s.name, text)
		}
	default:
		s.statement.summed = fmt.Sprintf("%.40q", value.Text())
	}
	f := value.Float()
	if math.IsInf(f, 0) {
		s.overflow()
		return
	}
	s.floats += sign
	millionths := math.Round(f * 1e6)
	if math.Abs(millionths) < 1e15 && millionths/1e6 == f {
		s.millionths.Add(&s.millionths, big.NewInt(sign*int64(millionths)))
		return
	}
	s.fractions.Add(&s.fractions, decimalOf(f*float64(sign)))
}

// Value returns the sum.
func (s *sum) Value(ctx sqlite3.Context) {
	switch {
	case s.values == 0:
	case s.floats == 0 && s.integers.IsInt64():
		ctx.ResultInt64(s.integers.Int64())
	case s.floats == 0:
		s.overflow()
	default:
		f, _ := s.exact().Float64()
		if math.IsInf(f, 0) {
			s.overflow()
			return
		}
		ctx.ResultFloat(f)
	}
}

func (s *sum) exact() *big.Rat {
	total := new(big.Rat).SetInt(&s.integers)
	total.Add(total, new(big.Rat).SetFrac(&s.millionths, big.NewInt(1e6)))
	return total.Add(total, &s.fractions)
}

func (s *sum) overflow() {
	s.statement.fail(s.statement.mistake(s.name, "the sum is too large for SQLite", "decimal_sum keeps all digits, and total rounds"))
}

// decimalOf returns the shortest decimal number that gives a finite float.
func decimalOf(f float64) *big.Rat {
	decimal, _ := new(big.Rat).SetString(strconv.FormatFloat(f, 'e', -1, 64))
	return decimal
}
