package sqldb

import (
	"slices"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
	"github.com/edri-io/edri/internal/base/warnings"
)

// numberTypes says which types the numbers of an operand may have.
type numberTypes struct{ integers, floats bool }

// warnOfDivision warns of a division of integers that is unlikely to be intended. The result is a share or a mean,
// or only some rows have integers: JSON writers drop the fraction of 7.0, and so does cast('7.00' as numeric).
func (s *statement) warnOfDivision(dividend, divisor flow.Operand) {
	known := map[*flow.Origin]numberTypes{}
	// A constant 0, as in coalesce(x, 0), leaves no remainder.
	dividend = slices.DeleteFunc(slices.Clone(dividend), func(in flow.Input) bool { return in.Value == int64(0) })
	a, b := s.numberTypesOf(dividend, known), s.numberTypesOf(divisor, known)
	switch {
	case !a.integers || !b.integers:
	case a.floats || b.floats:
		s.warn(warnings.SQLDroppedFraction, "/ drops the remainder in rows with whole numbers, and keeps it in other rows; write 1.0 * a / b")
	case slices.ContainsFunc(divisor, isTotal):
		s.warn(warnings.SQLDroppedFraction, "/ drops the remainder when it divides an integer by a count or a sum of integers; write 1.0 * a / b")
	}
}

// mayHaveFraction reports whether an operand has floats, or is an average or a quotient of floats.
func (s *statement) mayHaveFraction(o flow.Operand) bool {
	hasFloats := func(o flow.Operand) bool { return s.numberTypesOf(o, map[*flow.Origin]numberTypes{}).floats }
	return hasFloats(o) || slices.ContainsFunc(o, func(in flow.Input) bool {
		keepsFraction := in.Name == "/" || in.Name == "cast as real" || in.Name == "total" || in.Name == "round" && len(in.Args) == 2
		return in.Name == "avg" || keepsFraction && slices.ContainsFunc(in.Args, hasFloats)
	})
}

// scalesFraction reports whether an input multiplies fractions from the data, as in price * 100.
func (s *statement) scalesFraction(in flow.Input) bool {
	return in.Name == "*" && slices.ContainsFunc(in.Args, func(factor flow.Operand) bool { return !isConstant(factor) && s.mayHaveFraction(factor) })
}

// isTotal reports whether an input is a count or a sum, also inside nullif.
func isTotal(in flow.Input) bool {
	adds := func(call flow.Input) bool { return call.Name == "count" || call.Name == "sum" }
	return adds(in) || in.Name == "nullif" && slices.ContainsFunc(in.Args[0], adds)
}

func (s *statement) numberTypesOf(o flow.Operand, known map[*flow.Origin]numberTypes) (all numberTypes) {
	for _, in := range o {
		if _, ok := known[in.Origin]; !ok {
			known[in.Origin] = numberTypes{} // ends the cycle of a recursive query
			known[in.Origin] = s.numberTypesFrom(in.Origin, known)
		}
		all.integers = all.integers || known[in.Origin].integers
		all.floats = all.floats || known[in.Origin].floats
	}
	return all
}

func (s *statement) numberTypesFrom(o *flow.Origin, known map[*flow.Origin]numberTypes) (types numberTypes) {
	switch o.Name {
	case "count":
		return numberTypes{integers: true}
	case "abs", "nullif":
		return s.numberTypesOf(o.Args[0], known)
	case "sum":
		terms := s.numberTypesOf(o.Args[0], known)
		return numberTypes{terms.integers && !terms.floats, terms.floats}
	case "+", "-", "*":
		a, b := s.numberTypesOf(o.Args[0], known), s.numberTypesOf(o.Args[1], known)
		return numberTypes{a.integers && b.integers, a.floats || b.floats}
	case "cast as numeric":
		types = s.numberTypesOf(o.Args[0], known)
		types.integers = types.integers || slices.ContainsFunc(s.examplesOf(o.Args[0]), func(e example) bool { return e.zeroFraction })
		return types
	}
	for _, e := range s.sourceOf(o).examples {
		if (e.kind == numberKind || e.kind == numeralKind) && !e.from.invented {
			types.integers = types.integers || e.decimals == 0
			types.floats = types.floats || e.decimals > 0
		}
	}
	return types
}
