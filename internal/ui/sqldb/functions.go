package sqldb

import (
	"errors"

	"github.com/ncruces/go-sqlite3"
	"github.com/ncruces/go-sqlite3/ext/stats"
	"golang.org/x/text/cases"
)

// registerFunctions adds the library's statistics, and casefold. The library's extension for Unicode folds in the
// same way, but it would also replace lower, upper and regexp, and it turns null into an empty text.
func (db *DB) registerFunctions() error {
	folder := cases.Fold()
	casefold := func(ctx sqlite3.Context, args ...sqlite3.Value) {
		if args[0].Type() != sqlite3.NULL {
			ctx.ResultText(folder.String(args[0].Text()))
		}
	}
	return errors.Join(stats.Register(db.conn), db.conn.CreateFunction("casefold", 1, pureFunction, casefold))
}
