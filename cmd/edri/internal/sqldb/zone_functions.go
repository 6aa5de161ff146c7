package sqldb

import (
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/ncruces/go-sqlite3"
)

// calendar replaces SQLite's date functions in a zone other than UTC. It only converts between moments and the zone's
// clock. SQLite's own functions still read, change and format the times, on a connection of their own.
//
// Hours, minutes, seconds, Unix times and the differences of times (zone_differences.go) measure the time that has
// passed. Days, months, years and Julian days count on the clock, so a day may have 23 or 25 hours.
type calendar struct {
	zone       zone
	conn       *sqlite3.Conn
	statements map[string]*sqlite3.Stmt
	err        error // of the function that runs
}

// lastJulianDay is in the year 9999. The modifier 'auto' takes a number beyond it, or below 0, for a Unix time.
const lastJulianDay = 5373484.5

// passingTime matches the modifiers that add hours, minutes or seconds.
var passingTime = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\s(hour|minute|second)s?$|^[+-]?\d\d:\d\d`)
})

func (db *DB) registerCalendar(ctx context.Context) error {
	if db.zone.isUTC() {
		return nil
	}
	conn, err := sqlite3.OpenContext(ctx, ":memory:")
	if err != nil {
		return err
	}
	c := &calendar{zone: db.zone, conn: conn, statements: map[string]*sqlite3.Stmt{}}
	db.calendar = c
	replace := func(name string, count int, builtIn string) error {
		return db.conn.CreateFunction(name, count, pureFunction, func(ctx sqlite3.Context, values ...sqlite3.Value) {
			args := make([]any, len(values))
			for i, v := range values {
				args[i] = goValue(v)
			}
			c.err = nil
			result := c.evaluate(builtIn, args, db.current)
			if err := errors.Join(c.err, setResult(ctx, result)); err != nil {
				ctx.ResultError(err)
			}
		})
	}
	const anyCount = -1
	for _, name := range []string{"date", "time", "datetime", "julianday", "unixepoch", "strftime", daysFunction} {
		err = errors.Join(err, replace(name, anyCount, name))
	}
	return errors.Join(err, replace("timediff", 2, "timediff"),
		replace("current_date", 0, "date"), replace("current_time", 0, "time"), replace("current_timestamp", 0, "datetime"))
}

func (c *calendar) close() (err error) {
	if c == nil {
		return nil
	}
	for _, stmt := range c.statements {
		err = errors.Join(err, stmt.Close())
	}
	return errors.Join(err, c.conn.Close())
}

// evaluate returns the result of a date function.
func (c *calendar) evaluate(name string, args []any, s *statement) any {
	now := s.began
	switch {
	case name == "timediff":
		first, second := onOneClock(c.read(args[:1], now), c.read(args[1:], now))
		return c.call(name, first[0], second[0])
	case name == daysFunction:
		return c.daysBetween(args, now)
	case name == "strftime" && len(args) > 0:
		r := c.read(args[1:], now)
		return c.call(name, slices.Concat([]any{r.withUnixTime(args[0])}, r.args, r.precision)...)
	case name == "strftime":
		return nil
	}
	r := c.read(args, now)
	if name == "unixepoch" {
		return c.call(name, r.inUTC()...)
	}
	result := c.call(name, slices.Concat(r.args, r.precision)...)
	if text, ok := result.(string); ok && name == "datetime" && r.isExact() {
		return text + r.zone.suffixAt(r.exact)
	}
	return result
}

// call runs SQLite's own function. After an error, it sets c.err and returns nil.
func (c *calendar) call(name string, args ...any) any {
	sql := "select " + callText(name, len(args))
	stmt := c.statements[sql]
	if stmt == nil {
		var err error
		stmt, _, err = c.conn.Prepare(sql)
		if err != nil {
			c.err = err
			return nil
		}
		c.statements[sql] = stmt
	}
	result, err := selectValue(stmt, args...)
	c.err = errors.Join(c.err, err)
	return result
}

// reading is a time value, and the modifiers that have been applied to it so far.
type reading struct {
	calendar *calendar
	zone     zone  // the modifier 'utc' changes it
	args     []any // a time on the zone's clock, and modifiers that count on the clock
	// exact is the moment of args[0], if that was converted from a moment. The clock alone may be ambiguous.
	exact     time.Time
	converted bool
	isDay     bool  // it has no time of day: the value is a date, or a modifier "start of" has cut it
	precision []any // the modifier 'subsec', or nothing
}

// read takes the time value and the modifiers of a call.
func (c *calendar) read(args []any, now time.Time) *reading {
	r := &reading{calendar: c, zone: c.zone}
	if len(args) == 0 {
		args = []any{"now"}
	}
	value, modifiers := args[0], args[1:]
	if len(modifiers) > 0 && slices.ContainsFunc(modifiers[1:], mustBeFirst) {
		value = nil
	}
	first := ""
	if len(modifiers) > 0 {
		first = lowerText(modifiers[0])
	}
	text := lowerText(value)
	switch {
	case first == "unixepoch", first == "auto" && isUnixTime(value):
		r.set(c.moment(value, first))
		modifiers = modifiers[1:]
	case text == "now":
		r.set(now, true)
	case isSubsec(text):
		r.set(now, true)
		r.precision = []any{text}
	case hasOffset(text):
		r.set(c.moment(value))
	default:
		r.args = []any{value}
		r.isDay = formOf(text).isDate()
	}
	for _, modifier := range modifiers {
		r.modify(modifier)
	}
	return r
}

func (r *reading) modify(modifier any) {
	switch text := lowerText(modifier); {
	case isSubsec(text):
		r.precision = []any{text}
	case text == "utc", text == "localtime":
		to := r.calendar.zone
		if text == "utc" {
			to = zone{time.UTC}
		}
		if to != r.zone {
			t, ok := r.moment()
			r.zone = to
			r.set(t, ok)
		}
	case passingTime().MatchString(text):
		r.set(r.calendar.moment(append(r.inUTC(), modifier)...))
	default:
		r.args = append(r.args, modifier)
		r.isDay = r.isDay || strings.HasPrefix(text, "start of")
	}
}

// set starts anew from a moment, or from null if ok is false.
func (r *reading) set(t time.Time, ok bool) {
	r.args = []any{nil}
	r.exact = t
	r.converted = ok
	r.isDay = false
	if ok {
		r.args[0] = r.zone.clockAt(t).Format(timeLayout)
	}
}

func (r *reading) isExact() bool { return r.converted && len(r.args) == 1 }

func (r *reading) moment() (t time.Time, ok bool) {
	if r.isExact() {
		return r.exact, true
	}
	clock, ok := r.calendar.moment(r.args...)
	return r.zone.momentOf(clock), ok
}

// inUTC returns the arguments from which SQLite's own functions read the same moment.
func (r *reading) inUTC() []any {
	t, ok := r.moment()
	if !ok {
		return []any{nil}
	}
	return append([]any{t.UTC().Format(timeLayout)}, r.precision...)
}

// withUnixTime fills in %s, the only field of strftime that does not show the clock.
func (r *reading) withUnixTime(format any) any {
	text, _ := format.(string)
	if !strings.Contains(text, "%s") {
		return format
	}
	seconds, _ := r.calendar.call("strftime", append([]any{"%s"}, r.inUTC()...)...).(string)
	return strings.NewReplacer("%%", "%%", "%s", seconds).Replace(text)
}

// moment returns the time that SQLite reads from a value and its modifiers, in which a clock means UTC.
func (c *calendar) moment(args ...any) (t time.Time, ok bool) {
	seconds, ok := c.call("unixepoch", slices.Concat(args, []any{"subsec"})...).(float64)
	return time.UnixMilli(int64(math.Round(seconds * 1000))).UTC(), ok
}

func mustBeFirst(modifier any) bool {
	return slices.Contains([]string{"auto", "unixepoch", "julianday"}, lowerText(modifier))
}

func isSubsec(text string) bool { return text == "subsec" || text == "subsecond" }

func isUnixTime(value any) bool {
	n, err := strconv.ParseFloat(strings.TrimSpace(fmt.Sprint(value)), 64)
	return err == nil && (n < 0 || n >= lastJulianDay)
}

// lowerText returns a text or a blob in lower case, and "" for any other value.
func lowerText(value any) string {
	switch v := value.(type) {
	case string:
		return strings.ToLower(v)
	case []byte:
		return strings.ToLower(string(v))
	}
	return ""
}
