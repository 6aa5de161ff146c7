package sqldb

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ncruces/go-sqlite3"

	"github.com/edri-io/edri/cmd/edri/internal/eventrow"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/base/jsonwalk"
	"github.com/edri-io/edri/internal/format/readrights"
)

// maxDepth is the deepest nesting of JSON that SQLite reads.
const maxDepth = 1000

var (
	// amount finds the signs before and after the digits of a text such as $1,200.00 or 3,25 €. A short unit may follow.
	amount = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^-?([^\pL\d.,(-]*)-?\d[\d.,]*( ?[\p{Sc}%])? ?\pL{0,3}$`)
	})
	// placeholder matches the words that stand for a missing value.
	placeholder = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^([ ?.-]*|#?n/?a|nan|null|none|unknown|missing)$`)
	})
	// These match the numbers that a decimal mark can write. 1,200 matches both.
	decimalPoint = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^-?(\d+|\d{1,3}(,\d{3})+)(\.\d+)?$`) })
	decimalComma = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^-?(\d+|\d{1,3}(\.\d{3})+)(,\d+)?$`) })
)

// refuse fails a statement that misreads values. The first refusal counts.
func (s *statement) refuse(format string, args ...any) {
	if s.db.cfg.Unchecked || s.ctx.Err() != nil {
		return
	}
	place := ""
	for _, arg := range args {
		if e, ok := arg.(example); ok && place == "" && strings.HasPrefix(e.from.name, "'") {
			place = e.from.name
			s.blame(e.document)
		}
	}
	hint := "if you mean the statement as it is, add --unchecked"
	if place != "" && s.words.has("and") {
		hint = "if a later condition leaves this row out, write that condition first; " + hint
	}
	s.fail(s.mistake(place, fmt.Sprintf(format, args...), hint))
}

// expressionOf returns the SQL that gives an example, or "..." if the value is computed.
func (vc *valueChecker) expressionOf(e example) string {
	_, column, isColumn := strings.Cut(e.from.name, ".")
	switch {
	case e.from.constant:
		return sqlite3.Quote(e.value)
	case strings.HasPrefix(e.from.name, "'"):
		for i, t := range vc.withViews {
			if t.text == e.from.name && vc.withViews.get(i-1).is("->>") && !vc.withViews.get(i-2).is(")") {
				return vc.withViews[vc.withViews.startOfPath(i-1) : i+1].String()
			}
		}
		return "data->>" + e.from.name
	case isColumn:
		return column
	}
	return "..."
}

// advise says how to make numbers or times of an example's source. It gives an expression only if that converts all examples.
func (vc *valueChecker) advise(e example, wanted valueKind) string {
	sql := vc.expressionOf(e)
	var texts []string
	for _, other := range e.from.examples {
		if placeholder().MatchString(other.text()) {
			sql = fmt.Sprintf("nullif(%s, %s)", sql, sqlite3.Quote(other.text()))
		} else {
			texts = append(texts, other.text())
		}
	}
	replace := func(old, with string) {
		if all := strings.Join(texts, "\x00"); old != "" && strings.Contains(all, old) {
			sql = fmt.Sprintf("replace(%s, %s, '%s')", sql, sqlite3.Quote(old), with)
			texts = strings.Split(strings.ReplaceAll(all, old, with), "\x00")
		}
	}
	all := func(fits func(string) bool) bool {
		return !slices.ContainsFunc(texts, func(t string) bool { return !fits(t) })
	}
	if parts := amount().FindStringSubmatch(e.text()); parts != nil {
		replace(parts[1], "")
		replace(parts[2], "")
	}
	switch point, comma := all(decimalPoint().MatchString), all(decimalComma().MatchString); {
	case wanted == timeKind:
		replace("/", "-")
	case point && (!comma || strings.HasPrefix(e.text(), "$")):
		replace(",", "")
	case comma && !point:
		replace(".", "")
		replace(",", ".")
	}
	switch {
	case e.from.constant, !all(func(t string) bool { return formOf(t).kind == wanted }):
		return "write numbers as 1200.5 and times as '2026-03-01 10:00', and compare only values of one type"
	case wanted == numeralKind:
		return "write cast(" + sql + " as numeric)"
	case strings.HasPrefix(sql, "replace("):
		return "write datetime(" + sql + ")"
	}
	return "write " + sql
}

// blame says that the statement fails because of the event whose data is a document, or contains it.
func (s *statement) blame(document string) {
	compact := func(text []byte) []byte {
		var out bytes.Buffer
		_ = json.Compact(&out, filter.WithPlainStrings(text)) // it stays empty if the text is no JSON
		return out.Bytes()
	}
	if piece := compact(s.wholeDocument([]byte(document))); len(piece) > 0 && s.ctx.Err() == nil {
		s.isCulprit = func(data []byte) bool { return bytes.Contains(compact(data), piece) }
	}
}

func isTooDeep(data []byte) bool {
	return jsonwalk.Depth(data) > maxDepth
}

// nameEvent adds the event to a mistake that one event has caused. A value may have passed through a sorter, far from
// its row, so this reads the statement's events again.
func (s *statement) nameEvent(ctx context.Context, err error) error {
	mistake, ok := errors.AsType[*Mistake](err)
	if !ok || s.isCulprit == nil {
		return err
	}
	for _, q := range s.queries {
		r := s.db.client.OpenRead(readrights.WithNone(ctx), q)
		r.OnWarning(func(string) {})
		r.OnWhereWarnings(func([]string) {})
		for r.Next() { // after a failed read, the mistake stays as it is
			e := r.Event()
			if data, _ := eventrow.Data(&e); s.isCulprit(data) {
				r.Close()
				if isTooDeep(data) && mistake.Message == "malformed JSON" {
					mistake.Message = fmt.Sprintf("SQLite cannot read JSON that is more than %d levels deep", maxDepth)
					mistake.Hint = "leave such events out with: and json_valid(data)"
				}
				mistake.Message = fmt.Sprintf("event at position %d of stream %s: %s", e.Position, e.Stream, mistake.Message)
				return err
			}
		}
	}
	return err
}
