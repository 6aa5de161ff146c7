package sqldb

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
)

// SQLite computes the arguments of an aggregate after it has sorted the rows. So it would sort each event's whole data,
// and ->> would then scan that JSON a second time. If a "group by" uses the column data only to read a few constant paths,
// SQLite gets an excerpt in place of the data. It is a blob, which SQLite never converts and only ->> looks into:
//
//	excerptMark | position | length, JSON value | length, JSON value | ... | data
//
// The numbers are varints. Each of the statement's paths has a value, which is empty if it is missing. The data follows
// only if the event lacks a path that ->> has not found yet, because the check of its spelling needs the other names.
// SQLite still calls ->> for the same rows, so the checks meet the same values.

// maxExcerptSteps bounds the steps of all paths together. With "case", a statement may need only a few of them for each row.
const maxExcerptSteps = 8

// excerptMark is random, so no blob of an event or a table passes for an excerpt.
// Its brace makes an excerpt 0 as a number, like the object that it stands for.
var excerptMark = []byte("{" + rand.Text()[:11])

// excerpt has the layout above.
type excerpt []byte

// excerptPath is a path whose value is in each excerpt.
type excerptPath struct {
	text  string
	steps []pathStep
}

// excerptPathsOf returns the paths that a statement reads. It returns nil if the statement may use the data in any other
// way, or would not gain by excerpts.
func (db *DB) excerptPathsOf(words tokens, code []flow.Instruction) (paths []excerptPath) {
	if !words.has("group") {
		return nil
	}
	allSteps := 0
	inCondition := false // which may reject most rows, so that their excerpts would be wasted
	for i, t := range words {
		inCondition = t.is("where", "on") || inCondition && !t.is("group")
		if words.hasUnnamedColumns(i) {
			return nil
		}
		if !strings.EqualFold(t.unquoted(), "data") {
			continue
		}
		text := words.pathInto(i)
		steps := plainSteps(text)
		if steps == nil || inCondition {
			return nil
		}
		if !slices.ContainsFunc(paths, func(p excerptPath) bool { return p.text == text }) {
			paths = append(paths, excerptPath{text: text, steps: steps})
			allSteps += len(steps)
		}
	}
	runsTrigger := slices.ContainsFunc(code, func(in flow.Instruction) bool { return in.Op == "Program" })
	if paths == nil || allSteps > maxExcerptSteps || runsTrigger || db.mayNameView(words) {
		return nil
	}
	return paths
}

// hasUnnamedColumns reports whether a token uses all columns of a table: a *, a natural join, or "in TABLE".
func (ts tokens) hasUnnamedColumns(i int) bool {
	isStar := ts[i].is("*") && ts.get(i-1).is("select", "distinct", "all", ",", ".")
	return isStar || ts[i].is("natural") || ts[i].is("in") && !ts.get(i+1).is("(")
}

// pathInto returns the constant path that ->> or json_extract reads from the column at an index, or "".
func (ts tokens) pathInto(column int) string {
	before := column - 1
	for ts.get(before).is(".") {
		before -= 2
	}
	for ts.get(before).is("+") { // as a sign, it leaves the value as it is
		before--
	}
	isArrow := ts.get(column+1).is("->>") && !ts.get(before).is("|", "->", "->>") // these operators would take the column first
	isCall := ts.get(before-1).is("json_extract") && ts.get(before).is("(") && ts.get(column+1).is(",") && ts.get(column+3).is(")")
	namesTable := ts.get(column + 3).is(".")
	if path := ts.get(column + 2); path.isText() && !namesTable && (isArrow || isCall) {
		return strings.TrimSuffix(path.text[1:], "'")
	}
	return ""
}

func (db *DB) mayNameView(words tokens) bool {
	views, err := db.query("select name from pragma_table_list where type = 'view'")
	return err != nil || slices.ContainsFunc(views, func(view []string) bool {
		hasQuotes := strings.ContainsAny(view[0], "'\"`[]") // a statement writes such a name in another way
		return hasQuotes || slices.ContainsFunc(words, func(t token) bool { return strings.EqualFold(t.unquoted(), view[0]) })
	})
}

// write makes e the excerpt of an event's data. It returns false if SQLite must read the data itself.
func (e *excerpt) write(s *statement, position int64, data []byte) bool {
	if len(s.excerptPaths) == 0 || len(data) == 0 || data[0] != '{' {
		return false
	}
	out := binary.AppendUvarint(append((*e)[:0], excerptMark...), uint64(position))
	d := s.db.documents.of(data)
	var whole []byte
	for _, path := range s.excerptPaths {
		value, sure := s.db.documents.findIn(d, path.steps)
		if !sure {
			return false
		}
		if value == nil && (s.paths[path.text] == nil || !s.paths[path.text].found) {
			whole = data
		}
		out = appendNames(out, borrow(value))
	}
	*e = append(out, whole...)
	return true
}

// excerptIn returns nil if a value is no excerpt. SQLite owns the bytes.
func excerptIn(value sqlite3.Value) excerpt {
	if value.Type() != sqlite3.BLOB {
		return nil
	}
	if blob := value.RawBlob(); bytes.HasPrefix(blob, excerptMark) {
		return blob
	}
	return nil
}

// value returns the value at an index of the statement's paths, and the bytes after it.
func (e excerpt) value(index int) (value, rest []byte) {
	_, size := binary.Uvarint(e[len(excerptMark):])
	rest = e[len(excerptMark)+size:]
	for range index + 1 {
		length, size := binary.Uvarint(rest)
		value, rest = rest[size:][:length], rest[size:][length:]
	}
	return value, rest
}

// findInExcerpt returns the value at a path.
func (s *statement) findInExcerpt(e excerpt, path string) ([]byte, error) {
	index := slices.IndexFunc(s.excerptPaths, func(p excerptPath) bool { return p.text == path })
	if index < 0 {
		return nil, errors.New("internal error: the excerpt of an event lacks the path " + path)
	}
	value, _ := e.value(index)
	return value, nil
}

// wholeDocument fetches the data that an excerpt stands for, and returns any other document as it is.
// Only a statement that fails needs it. The result is nil if the event has been deleted since.
func (s *statement) wholeDocument(document []byte) []byte {
	if !bytes.HasPrefix(document, excerptMark) {
		return document
	}
	number, _ := binary.Uvarint(document[len(excerptMark):])
	position := event.Position(number)
	e, err := s.db.client.Get(s.ctx, position, client.ReadOptions{Consistency: client.AllowStale, MinPosition: position})
	if err != nil {
		return nil
	}
	return filter.WithPlainStrings(e.Data)
}
