package sqldb

import (
	"hash/maphash"
	"math"

	"github.com/ncruces/go-sqlite3"
)

// keySeed hashes the keys of kept rows. A collision only gives SQLite one more row to reject.
var keySeed = maphash.MakeSeed()

// keeping is an attempt to keep the rows of a repeated read. It pauses at its limit, so that the next attempt need not
// read the same rows again. A cursor has at most one, because it holds a read open.
type keeping[R any] struct {
	of *repeatedRead[R]
	// conditions is the length of of.common at the start. If that list shrinks, the rows are too few.
	conditions int

	*reader[R]

	count int // of the rows read, with or without a key
	rows  []R
	keys  []uint64 // of rows
	bytes int      // of rows
}

// keep tries to read all rows into r.kept. It reports no error: the rows that the statement asks for may not have it,
// and otherwise the usual read meets it again.
func (c *cursor[R]) keep(r *repeatedRead[R], chosen selection, hints []hint) {
	s := c.statement
	fail, unfinished := s.fail, s.unfinished
	s.fail = func(error) {}
	defer func() { s.fail, s.unfinished = fail, unfinished }()
	if c.keeping == nil || c.keeping.of != r || c.keeping.conditions != len(r.common) {
		c.stopKeeping()
		c.keeping = &keeping[R]{of: r, conditions: len(r.common)}
		c.keeping.reader = c.read(chosen, &c.keeping.count)
	}
	k := c.keeping
	r.tried = keepFactor * r.cost
	complete, err := c.keepUpTo(r.tried, hints)
	switch {
	case err != nil:
		r.tried = math.MaxInt
		c.stopKeeping()
	case complete:
		r.kept, r.bytes = k.byKey(), k.bytes
		c.keeping = nil
	}
}

// keepUpTo continues the attempt until it has read more than limit rows.
func (c *cursor[R]) keepUpTo(limit int, hints []hint) (complete bool, err error) {
	s, k := c.statement, c.keeping
	queries := make([]*sqlite3.Stmt, len(hints))
	for i, h := range hints {
		if h.query == nil {
			continue
		}
		if queries[i], _, err = s.db.conn.Prepare(h.query.sql); err != nil {
			return false, err
		}
		defer queries[i].Close()
	}
	for k.count <= limit {
		var more bool
		c.row, err, more = k.next()
		if !more || err != nil {
			return !more, err
		}
		key, hasKey, err := c.keyOf(&c.row, hints, queries)
		switch {
		case err != nil:
			return false, err
		case s.keptBytes > maxKeptBytes:
			return false, errTooManyRows
		case !hasKey:
			continue
		case c.table.clone != nil:
			c.row = c.table.clone(c.row)
		}
		k.rows = append(k.rows, c.row)
		k.keys = append(k.keys, key)
		bytes := keptRowBytes + c.table.bytes(&c.row)
		k.bytes += bytes
		s.keptBytes += bytes
	}
	return false, nil
}

// stopKeeping drops the rows of a paused attempt.
func (c *cursor[R]) stopKeeping() {
	if c.keeping != nil {
		c.keeping.stop()
		c.statement.keptBytes -= c.keeping.bytes
		c.keeping = nil
	}
}

func (k *keeping[R]) byKey() map[uint64][]R {
	kept := make(map[uint64][]R, len(k.rows))
	for i, key := range k.keys {
		if same := kept[key]; same != nil {
			kept[key] = append(same, k.rows[i])
		} else {
			kept[key] = k.rows[i : i+1 : i+1] // most keys have one row, and need no allocation
		}
	}
	return kept
}

// addKey adds the key of one hint to the hash of the earlier hints.
func addKey(hash uint64, key string) uint64 { return 31*hash + maphash.String(keySeed, key) }

// keyOf returns the hash of a row's keys. A row has none if one of them is null.
func (c *cursor[R]) keyOf(row *R, hints []hint, queries []*sqlite3.Stmt) (hash uint64, ok bool, _ error) {
	for i, h := range hints {
		value, err := c.sideOf(row, h, queries[i])
		if value == nil || err != nil {
			return 0, false, err
		}
		hash = addKey(hash, c.table.db.zone.keyOf(value))
	}
	return hash, true, nil
}

// sideOf returns a row's value for the side of a hint.
func (c *cursor[R]) sideOf(row *R, h hint, query *sqlite3.Stmt) (any, error) {
	valueOf := func(column int) any { return c.table.db.zone.sqlValue(c.table.columns[column].value(row)) }
	if h.query == nil {
		return valueOf(c.table.indexOf(h.own)), nil
	}
	args := make([]any, h.query.parameters)
	for parameter := range args {
		column := h.columns[parameter]
		args[parameter] = valueOf(column)
		c.sources[column].meet(args[parameter]) // an error may tell why no row matches
	}
	return selectValue(query, args...)
}
