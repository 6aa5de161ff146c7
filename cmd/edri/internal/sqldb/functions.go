package sqldb

import (
	"errors"
	"math"
	"math/big"
	"strconv"

	"github.com/ncruces/go-sqlite3"
	"github.com/ncruces/go-sqlite3/ext/stats"
	"golang.org/x/text/cases"
)

// registerFunctions adds the library's statistics, round and casefold. The library's extension for Unicode folds in the
// same way, but it would also replace lower, upper and regexp, and it turns null into an empty text.
func (db *DB) registerFunctions() error {
	folder := cases.Fold()
	casefold := func(ctx sqlite3.Context, args ...sqlite3.Value) {
		if args[0].Type() != sqlite3.NULL {
			ctx.ResultText(folder.String(args[0].Text()))
		}
	}
	return errors.Join(
		stats.Register(db.conn),
		db.conn.CreateFunction("casefold", 1, pureFunction, casefold),
		db.conn.CreateFunction("round", 2, pureFunction, round),
	)
}

// round replaces SQLite's round(x, digits), which ignores negative digits, and rounds 2.675 down because its float is a little less.
func round(ctx sqlite3.Context, args ...sqlite3.Value) {
	const maxDigits = 400 // beyond the range of floats
	if args[0].Type() != sqlite3.NULL && args[1].Type() != sqlite3.NULL {
		ctx.ResultFloat(roundDecimal(args[0].Float(), int(min(max(args[1].Int64(), -maxDigits), maxDigits))))
	}
}

// roundDecimal rounds the number as it is printed. Halves go away from zero.
func roundDecimal(f float64, digits int) float64 {
	if math.IsInf(f, 0) {
		return f
	}
	decimal := decimalOf(f)
	scale, _ := new(big.Rat).SetString("1e" + strconv.Itoa(digits))
	units := decimal.Mul(decimal, scale).FloatString(0)
	rounded, _ := strconv.ParseFloat(units+"e"+strconv.Itoa(-digits), 64) // an overflow gives infinity
	if rounded == 0 {
		return 0 // without a sign
	}
	return rounded
}
