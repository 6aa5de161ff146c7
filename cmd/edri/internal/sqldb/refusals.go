package sqldb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ncruces/go-sqlite3"

	"github.com/edri-io/edri/cmd/edri/internal/eventrow"
	"github.com/edri-io/edri/internal/base/filter"
)

// maxDepth is the deepest nesting of JSON that SQLite reads.
const maxDepth = 1000

// amount splits a text such as $1,200.00 into its prefix, its digits and its suffix.
var amount = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^([^\d.,(-]*)-?(\d[\d.,]*)([^\d.,-]*)$`) })

// refuse fails a statement that misreads values. The first refusal counts.
func (s *statement) refuse(format string, args ...any) {
	if s.db.cfg.Unchecked || s.ctx.Err() != nil {
		return
	}
	place := ""
	for _, arg := range args {
		if e, ok := arg.(example); ok && place == "" && strings.HasPrefix(e.from.name, "'") {
			place = e.from.name
			if e.kind != numberKind {
				s.blame(`"` + e.text() + `"`)
			}
		}
	}
	s.fail(s.mistake(place, fmt.Sprintf(format, args...), "if you mean the statement as it is, add --unchecked"))
}

func (s *statement) refuseWord(function string, word example) {
	s.refuse("%q needs numbers, and got %v; write %s", function, word, s.asNumber(word))
}

// argumentOf returns the example of a text that a function has got.
func (s *statement) argumentOf(function, text string) example {
	for _, call := range s.uses.Calls {
		for _, in := range slices.Concat(call.Args...) {
			from := s.observed(in.Origin)
			if call.Name == function && from != nil && slices.ContainsFunc(from.examples, func(e example) bool { return e.value == text }) {
				return newExample(text, from)
			}
		}
	}
	return newExample(text, &source{name: "its argument"})
}

// expressionOf returns the SQL that gives an example, or "..." if the value is computed.
func (s *statement) expressionOf(e example) string {
	_, column, isColumn := strings.Cut(e.from.name, ".")
	switch {
	case e.from.constant:
		return sqlite3.Quote(e.value)
	case strings.HasPrefix(e.from.name, "'"):
		for i, t := range s.withViews {
			if t.text == e.from.name && s.withViews.get(i-1).is("->>") && !s.withViews.get(i-2).is(")") {
				return s.withViews[s.withViews.startOfPath(i-1) : i+1].String()
			}
		}
		return "data->>" + e.from.name
	case isColumn:
		return column
	}
	return "..."
}

// without returns the SQL that turns the value of an example into null.
func (s *statement) without(e example) string {
	return fmt.Sprintf("nullif(%s, %s)", s.expressionOf(e), sqlite3.Quote(fmt.Sprintf("%.40s", e.text())))
}

// asNumber returns the SQL that makes numbers of texts like an example, or leaves a word out.
func (s *statement) asNumber(e example) string {
	sql := s.expressionOf(e)
	parts := amount().FindStringSubmatch(e.text())
	switch {
	case e.kind == timeKind:
		return "unixepoch(" + sql + ")"
	case e.kind == numeralKind:
		return "cast(" + sql + " as numeric)"
	case parts == nil:
		return s.without(e)
	}
	replace := func(old, with string) {
		if old != "" {
			sql = fmt.Sprintf("replace(%s, %s, '%s')", sql, sqlite3.Quote(old), with)
		}
	}
	replace(parts[1], "")
	replace(parts[3], "")
	mark := strings.LastIndexAny(parts[2], ".,")
	if mark >= 0 && parts[2][mark] == ',' && len(parts[2])-mark != len(",000") {
		replace(".", "")
		replace(",", ".")
	} else {
		replace(",", "")
	}
	return "cast(" + sql + " as numeric)"
}

// blame says that the statement fails because of an event whose data has a piece of JSON.
func (s *statement) blame(piece string) {
	if s.ctx.Err() == nil {
		s.isCulprit = func(data []byte) bool { return bytes.Contains(filter.WithPlainStrings(data), []byte(piece)) }
	}
}

func isTooDeep(data []byte) bool {
	return filter.Depth(data) > maxDepth
}

// nameEvent adds the event to a mistake that one event has caused. A value may have passed through a sorter, far from
// its row, so this reads the statement's events again.
func (s *statement) nameEvent(ctx context.Context, err error) error {
	mistake, ok := errors.AsType[*Mistake](err)
	if !ok || s.isCulprit == nil {
		return err
	}
	for _, q := range s.queries {
		r := s.db.client.OpenRead(ctx, q)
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
