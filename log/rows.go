package log

import (
	"bytes"

	"github.com/edri-io/edri/store"
)

// place is where a key stands, or would stand, among the rows of a bucket.
type place struct {
	key, value          []byte // the first row at or after it, nil at the end
	before, valueBefore []byte // the row before; not read where key is there
}

// probe seeks target. A damaged key would hide its row, or send the search
// astray, without any error; but then the search ends beside that key, or between
// rows that are out of order. So both neighbours are checked.
func probe(path string, cursor *store.BoltCursor, target []byte) (p place, err error) {
	if p.key, p.value, err = cursor.Seek(target); err != nil {
		return p, err
	}
	if p.key != nil {
		if _, err := openRow(p.key, p.value); err != nil {
			return p, corrupt(path, "postings", p.key, err.Error())
		}
		switch bytes.Compare(p.key, target) {
		case -1:
			return p, corrupt(path, "postings", p.key, "rows are out of order")
		case 0:
			return p, nil
		}
	}
	if p.before, p.valueBefore, err = cursor.Prev(); err != nil {
		return p, err
	}
	if p.before != nil {
		if _, err := openRow(p.before, p.valueBefore); err != nil {
			return p, corrupt(path, "postings", p.before, err.Error())
		}
		if bytes.Compare(p.before, target) >= 0 {
			return p, corrupt(path, "postings", p.before, "rows are out of order")
		}
	}
	return p, nil
}

// eachPosting calls visit for the rows of a bucket of posting lists, from the first one at or after
// start, until visit returns false. It checks each row first.
func eachPosting(path string, cursor *store.BoltCursor, start []byte, visit func(key, value []byte) (more bool, err error)) error {
	rows := postingRows{path: path, cursor: cursor}
	err := rows.seek(start)
	for ; err == nil && rows.key != nil; err = rows.next() {
		if more, err := visit(rows.key, rows.value); err != nil || !more {
			return err
		}
	}
	return err
}

// postingRows goes through a bucket of posting lists. The row at which it stands is intact, so its key
// may decide what happens next.
type postingRows struct {
	path       string
	cursor     *store.BoltCursor
	key, value []byte // nil: at the end
}

// seek moves to the first row at or after start.
func (r *postingRows) seek(start []byte) error {
	if _, err := probe(r.path, r.cursor, start); err != nil {
		return err
	}
	return r.arrive(r.cursor.Seek(start))
}

func (r *postingRows) next() error { return r.arrive(r.cursor.Next()) }

func (r *postingRows) arrive(key, value []byte, err error) error {
	r.key, r.value = key, value
	if err != nil || key == nil {
		return err
	}
	if _, _, err = splitPostingKey(key); err == nil {
		_, err = openRow(key, value)
	}
	if err != nil {
		return corrupt(r.path, "postings", key, err.Error())
	}
	return nil
}

// list returns the list of the current row, nil at the end.
func (r *postingRows) list() []byte {
	if r.key == nil {
		return nil
	}
	return r.key[:len(r.key)-8]
}
