package sqldb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"
)

// A cursor with hints (joins.go) keeps the rows of a read that it would otherwise repeat, and finds them by their keys.
//
// It cannot know the size of that read, or how many repeats will follow. So it first reads as usual. Before each further
// read, it may try to keep all rows, but it pauses at a multiple of the rows that its reads have cost so far. A short
// join on a long history is never much slower for that.
//
// An = on an indexed name, such as subject, is its own hint. The node's index answers the first reads, and kept rows the
// rest. A number cannot use that index, because SQLite may find 7 equal to '7', '07' and '7.0'.

const (
	// readCostRows is the least cost of a read. The node sends a whole batch, even if SQLite stops at the first row.
	readCostRows = 1000
	// indexedCostRows is the cost of a read for which the node looks a name up.
	indexedCostRows = 250
	// scannedPerSent is about how many events a node examines in the time that one takes to arrive.
	scannedPerSent = 32
	// keepFactor limits an attempt to keep rows, as a multiple of the earlier cost.
	keepFactor = 4
	// maxKeptBytes bounds the kept rows of a statement. Beyond it, the join reads again and again.
	maxKeptBytes = 1 << 30
	// keptRowBytes is a guess at the memory of a row and its key, without its large values.
	keptRowBytes = 700
	// maxRepeatedReads bounds statement.repeated, since a join may select another stream for each row.
	maxRepeatedReads = 1000
)

// keyCollations are the collations whose equal texts have equal keys.
var keyCollations = []string{"", "nocase", "rtrim", timeCollation, timeOrTextCollation}

var (
	errMatch       = errors.New("there is no operator match; write like or glob")
	errTooManyRows = errors.New("too many rows to keep")
)

// registerHints adds the two functions of a hint.
func (db *DB) registerHints() error {
	key := func(ctx sqlite3.Context, args ...sqlite3.Value) {
		ctx.ResultText(keyFunction + " " + strconv.Itoa(args[0].Int()) + " " + strconv.Itoa(args[1].Int()) + " " + db.zone.keyOf(goValue(args[2])))
	}
	match := func(ctx sqlite3.Context, args ...sqlite3.Value) {
		if !strings.HasPrefix(args[0].Text(), keyFunction+" ") {
			ctx.ResultError(errMatch)
			return
		}
		ctx.ResultBool(true)
	}
	return errors.Join(db.conn.CreateFunction(keyFunction, 3, pureFunction, key), db.conn.CreateFunction("match", 2, pureFunction, match))
}

// keyOf is the same for all values that SQLite may find equal, after any conversion and in any of keyCollations.
// Only null has the empty key.
func (z zone) keyOf(value any) string {
	switch v := value.(type) {
	case int64:
		return strconv.FormatInt(v, 10)
	case float64:
		if v == math.Trunc(v) && math.MinInt64 <= v && v < math.MaxInt64 {
			return z.keyOf(int64(v))
		}
		return strconv.FormatFloat(v, 'g', -1, 64)
	case []byte:
		return "x" + string(v)
	case string:
		text := strings.TrimSpace(v)
		f, err := 0.0, strconv.ErrSyntax
		if text != "" && strings.IndexByte("0123456789+-.iInN", text[0]) >= 0 { // an error of ParseFloat is slow
			f, err = strconv.ParseFloat(text, 64) // an overflow gives infinity, as it does in SQLite
		}
		if errors.Is(err, strconv.ErrSyntax) {
			if countDigits(text) > 0 { // it may be a time
				text = z.asOwnTime(strings.ToUpper(text))
			}
			return "'" + strings.ToLower(text)
		}
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return z.keyOf(n)
		}
		return z.keyOf(f)
	}
	return ""
}

// keyQuery computes one side of an equality. Its parameters are the columns of that side.
type keyQuery struct {
	sql        string
	parameters int
	hints      string // the statement's conditions that name this query
}

// hint asks for the rows that have a key.
type hint struct {
	query   *keyQuery
	columns []int // by the query's parameter, from 0; -1: unknown
	key     string
	// own is the column of a condition that is its own hint. Such a hint has no query.
	own string
	// indexed is true if the node can look that condition up.
	indexed bool
}

// addOwnHint takes a condition "column = value".
func (c *cursor[R]) addOwnHint(hints []hint, column string, value any) []hint {
	name, indexed := value.(string)
	if indexed && (c.table.keeps == nil || !c.table.keeps(c.statement, column, name)) {
		return hints
	}
	return append(hints, hint{key: c.table.db.zone.keyOf(value), own: column, indexed: indexed})
}

// addHint takes the text of keyFunction for one column: the numbers of a query and of its parameter, and the key.
func (s *statement) addHint(hints []hint, column int, text string) ([]hint, error) {
	text, isHint := strings.CutPrefix(text, keyFunction+" ")
	first, text, _ := strings.Cut(text, " ")
	second, key, hasKey := strings.Cut(text, " ")
	if !isHint || !hasKey {
		return nil, errMatch
	}
	n, errQuery := strconv.Atoi(first)
	parameter, errParameter := strconv.Atoi(second)
	if errQuery != nil || errParameter != nil || n < 0 || n >= len(s.joins.keyQueries) || uint(parameter) >= uint(s.joins.keyQueries[n].parameters) {
		return nil, errMatch
	}
	i := slices.IndexFunc(hints, func(h hint) bool { return h.query == &s.joins.keyQueries[n] })
	if i < 0 {
		i = len(hints)
		hints = append(hints, hint{query: &s.joins.keyQueries[n], columns: slices.Repeat([]int{-1}, s.joins.keyQueries[n].parameters), key: key})
	}
	hints[i].columns[parameter] = column
	return hints, nil
}

// lacksColumns is true if some names of the hint's side belong to another table, or are computed by a subquery.
func (h hint) lacksColumns() bool { return slices.Contains(h.columns, -1) }

// repeatedRead stands for the reads that differ only in their keys, their ranges, and their conditions without an index.
type repeatedRead[R any] struct {
	common []condition // that all these reads had
	cost   int         // of these reads, in rows
	tried  int         // the limit of the last attempt to keep the rows
	kept   map[uint64][]R
	bytes  int // of kept
}

// lookUp returns at least the selected rows that have the hints' keys, in the order of a read.
// They are either kept, or come from a new read.
func (c *cursor[R]) lookUp(chosen selection, hints []hint) (kept []R, read *reader[R]) {
	// The node checks a read for deleted events if it has a stream or a start. Kept rows may have neither.
	hasStart := slices.ContainsFunc(chosen.conditions, condition.isStart)
	whole := slices.ContainsFunc(hints, func(h hint) bool { return h.indexed && (h.own == "stream" || hasStart) })
	r := c.repeatedReadOf(chosen, hints, whole)
	if r.kept == nil {
		cost, least := c.costs(chosen, hints)
		if r.cost >= max(r.tried/2, least) {
			c.keep(r, selection{r.common, chosen.filter, chosen.reverse, whole}, hints)
		}
		if r.kept == nil {
			r.cost += cost
			return nil, c.read(chosen, &r.cost)
		}
	}
	var key uint64
	for _, h := range hints {
		key = addKey(key, h.key)
	}
	return r.kept[key], nil
}

// costs returns the cost of a read without its rows, and the least cost of reads that is worth an attempt to keep rows.
func (c *cursor[R]) costs(chosen selection, hints []hint) (cost, least int) {
	scan := int(c.table.db.last / scannedPerSent)
	scans := slices.ContainsFunc(chosen.conditions, c.table.lacksIndex)
	indexed := slices.ContainsFunc(hints, func(h hint) bool { return h.indexed })
	switch {
	case indexed && (scans || chosen.filter != ""): // only the attempt examines all events
		return indexedCostRows, readCostRows + scan/keepFactor
	case indexed:
		return indexedCostRows, readCostRows
	case scans:
		return readCostRows + scan, readCostRows
	}
	return readCostRows, readCostRows
}

// repeatedReadOf adds a read to the reads like it. It drops their kept rows if those may lack a row of this read.
func (c *cursor[R]) repeatedReadOf(chosen selection, hints []hint, whole bool) *repeatedRead[R] {
	s := c.statement
	name := appendNames(c.readName[:0], c.table.name, chosen.filter, strconv.FormatBool(chosen.reverse), strconv.FormatBool(whole))
	for _, h := range hints {
		name = appendNames(name, h.own)
		if h.query != nil {
			name = appendNames(name, h.query.sql)
		}
		for _, column := range h.columns {
			name = appendNames(name, c.table.columns[column].name)
		}
	}
	for _, cond := range chosen.conditions {
		isHint := slices.ContainsFunc(hints, func(h hint) bool { return h.own == cond.column })
		if cond.operator == "glob" || cond.operator == "=" && !isHint && !c.table.lacksIndex(cond) {
			text, isText := cond.value.(string)
			if !isText {
				text = fmt.Sprintf("%#v", cond.value)
			}
			name = appendNames(name, cond.column, strconv.FormatBool(isText), text)
		}
	}
	c.readName = name
	r, known := s.repeated[string(name)].(*repeatedRead[R])
	if !known {
		r = &repeatedRead[R]{common: slices.Clone(chosen.conditions)}
		if len(s.repeated) < maxRepeatedReads {
			s.repeated[string(name)] = r
		}
	}
	before := len(r.common)
	r.common = slices.DeleteFunc(r.common, func(old condition) bool {
		return !slices.ContainsFunc(chosen.conditions, old.equals)
	})
	if len(r.common) < before && r.kept != nil {
		s.keptBytes -= r.bytes
		r.kept = nil
		r.tried = 0
	}
	return r
}

// appendNames appends texts in such a way that different lists give different bytes.
func appendNames(dst []byte, texts ...string) []byte {
	for _, text := range texts {
		dst = append(binary.AppendUvarint(dst, uint64(len(text))), text...)
	}
	return dst
}
