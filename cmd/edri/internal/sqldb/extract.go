package sqldb

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/base/warnings"
)

const (
	pureFunction = sqlite3.DETERMINISTIC | sqlite3.INNOCUOUS
	// jsonSubtype marks a text as JSON for SQLite's other functions.
	jsonSubtype = 'J'
	// floatDigits is how many decimal digits a float64 always keeps.
	floatDigits = 15
	// maxPaths bounds statement.paths, since a statement may compute its paths.
	maxPaths = 100
	// longKeyExtension is only on the events of keys that are too long for a subject, so most histories lack it.
	longKeyExtension = "kvkey"
)

// registerExtract replaces ->> and json_extract, which round long numbers in silence.
func (db *DB) registerExtract() (err error) {
	db.arrow, _, err = db.conn.Prepare("select ?1 -> ?2")
	extract := func(marksJSON bool) sqlite3.ScalarFunction {
		return func(ctx sqlite3.Context, args ...sqlite3.Value) {
			if err := db.current.extract(ctx, args[0], args[1], marksJSON); err != nil {
				ctx.ResultError(err)
			}
		}
	}
	return errors.Join(err,
		db.conn.CreateFunction("->>", 2, pureFunction, extract(false)),
		db.conn.CreateFunction("json_extract", 2, pureFunction|sqlite3.RESULT_SUBTYPE, extract(true)),
	)
}

func (s *statement) extract(ctx sqlite3.Context, document, path sqlite3.Value, marksJSON bool) error {
	if document.Type() == sqlite3.NULL {
		return nil
	}
	known := s.pathOf(path)
	text, err := s.find(document, path, known)
	if err != nil {
		return err
	}
	known.found = known.found || len(text) > 0
	if !known.found {
		s.missed(known, document)
	}
	switch {
	case len(text) == 0 || text[0] == 'n':
	case text[0] == 't' || text[0] == 'f':
		ctx.ResultBool(text[0] == 't')
		known.source.meet(text[0] == 't')
	case text[0] == '{' || text[0] == '[':
		container := string(text)
		ctx.ResultText(container)
		known.source.meetContainer(container)
		if marksJSON {
			ctx.ResultSubtype(jsonSubtype)
		}
	case text[0] == '"':
		unquoted := filter.Unquote(text)
		ctx.ResultText(borrow(unquoted))
		if known.source != nil && known.source.wants(borrow(unquoted)) {
			known.source.meet(string(unquoted))
		}
	case !setNumber(ctx, borrow(text), known.source):
		s.blame(textOf(document))
		s.fail(s.mistake(path.Text(), fmt.Sprintf("the number %.60s has too many digits for SQLite", text),
			"-> keeps its text, for decimal_sum, decimal_mul and decimal_cmp; cast(... -> ... as real) rounds it"))
	}
	if from := known.source; from != nil && len(from.examples) > 0 && from.examples[len(from.examples)-1].document == "" {
		from.examples[len(from.examples)-1].document = textOf(document)
	}
	return nil
}

// textOf copies a document. Unlike Value.Text, it leaves an excerpt a blob.
func textOf(document sqlite3.Value) string {
	if e := excerptIn(document); e != nil {
		return string(e)
	}
	return document.Text()
}

// find returns a value as JSON, which is empty if the value is missing. It is valid until the next call.
func (s *statement) find(document, path sqlite3.Value, known *jsonPath) ([]byte, error) {
	if e := excerptIn(document); e != nil {
		return s.findInExcerpt(e, known.text)
	}
	if known.steps != nil && document.Type() == sqlite3.TEXT {
		if value, sure := s.db.documents.find(document.RawText(), known.steps); sure {
			return value, nil
		}
	}
	return s.db.findWithSQLite(document, path)
}

func (db *DB) findWithSQLite(document, path sqlite3.Value) ([]byte, error) {
	defer db.arrow.Reset()
	if err := errors.Join(db.arrow.BindValue(1, document), db.arrow.BindValue(2, path)); err != nil {
		return nil, err
	}
	if !db.arrow.Step() {
		return nil, db.arrow.Err()
	}
	return bytes.Clone(db.arrow.ColumnRawText(0)), nil
}

// jsonPath is a path that a statement has given to ->>.
type jsonPath struct {
	text   string
	source *source // nil if no check depends on the values
	found  bool    // some row had a value
	// Until then, misses counts the rows, and other is a similar path that one of them has.
	misses        uint64
	parsed, other *filter.Path
	steps         []pathStep // nil if only SQLite reads the path
}

func (s *statement) pathOf(path sqlite3.Value) *jsonPath {
	if path.Type() == sqlite3.INTEGER {
		return &jsonPath{source: s.sources.live["'"+strconv.Itoa(path.Int())+"'"]}
	}
	if path.Type() != sqlite3.TEXT {
		return &jsonPath{}
	}
	if len(s.paths) >= maxPaths {
		return &jsonPath{text: path.Text()}
	}
	if known := s.paths[string(path.RawText())]; known != nil {
		return known
	}
	p := &jsonPath{text: path.Text(), source: s.sources.live["'"+path.Text()+"'"]}
	s.paths[path.Text()] = p
	p.parsed = filter.Member(path.Text())
	if steps, ok := strings.CutPrefix(path.Text(), "$"); ok {
		p.parsed, _ = filter.ParsePath("data" + steps) // nil for a syntax that only SQLite has
	}
	p.steps = plainSteps(path.Text())
	return p
}

func (s *statement) missed(p *jsonPath, document sqlite3.Value) {
	p.misses++
	if p.parsed == nil || p.other != nil || !filter.IsSampled(p.misses) {
		return
	}
	if e := excerptIn(document); e != nil {
		_, data := e.value(len(s.excerptPaths) - 1)
		p.other = p.parsed.OtherSpelling(data)
	} else if document.Type() == sqlite3.TEXT {
		p.other = p.parsed.OtherSpelling(document.RawText())
	}
}

// setNumber sets the result to a number of JSON. It returns false if that would lose digits.
func setNumber(ctx sqlite3.Context, text string, from *source) bool {
	if digits := strings.TrimPrefix(text, "-"); countDigits(digits) == len(digits) {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			ctx.ResultInt64(n)
			if from != nil && !from.hadInteger {
				from.meet(n)
			}
			return true
		}
	}
	f, exact := parseFloat(text)
	ctx.ResultFloat(f)
	if from != nil && !from.hadFloat {
		from.meet(f)
	}
	return exact
}

// parseFloat returns the float for a number of JSON, and whether the float prints as the same number.
func parseFloat(text string) (f float64, exact bool) {
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0, false
	}
	if len(text) <= floatDigits && !strings.Contains(text, "e") && !strings.Contains(text, "E") {
		return f, true
	}
	want := filter.CanonicalNumber([]byte(text))
	return f, want == filter.CanonicalNumber(strconv.AppendFloat(nil, f, 'e', -1, 64))
}

// checkPaths judges the paths that no row had. A read model's few new events often lack optional values.
func (s *statement) checkPaths() {
	if len(s.paths) == maxPaths || s.unseen != 0 {
		return
	}
	var missing []string
	for _, path := range slices.Sorted(maps.Keys(s.paths)) {
		known := s.paths[path]
		if known.found || strings.TrimPrefix(path, "$.") == longKeyExtension {
			continue
		}
		if known.other != nil && !s.allowsFor(known.other) {
			s.refuse("no row has a value at '%s', but there is a similar path; write %s", path, sqlite3.Quote(known.other.SQL()))
		}
		missing = append(missing, "'"+path+"'")
	}
	if len(missing) > 0 {
		s.warn(warnings.SQLUnknownName, "no row had a value at %s; check the spelling", strings.Join(missing, " or "))
	}
}

// allowsFor reports whether the statement takes another path as an alternative, as it may with coalesce.
func (s *statement) allowsFor(other *filter.Path) bool {
	isOther := func(p *jsonPath) bool { return p.parsed != nil && p.parsed.SQL() == other.SQL() }
	return s.withViews.has("coalesce", "ifnull", "or", "case") && slices.ContainsFunc(slices.Collect(maps.Values(s.paths)), isOther)
}
