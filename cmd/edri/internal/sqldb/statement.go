package sqldb

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ncruces/go-sqlite3"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
)

// Output gets the result of each statement that has columns. End is called only if the result is complete, and has
// passed the checks.
type Output interface {
	Begin(columns []Column) error
	// Row gets values of the types int64, float64, string and []byte, or nil. The slice is valid during the call.
	Row(values []any) error
	End() error
}

// Column describes a column of a result.
type Column struct {
	Name string
	// JSON is true if the column is declared as JSON, like the data of events.
	JSON bool
}

// statement is the state of the statement that runs.
type statement struct {
	db     *DB
	script string
	words  tokens
	began  time.Time

	ctx context.Context
	// fail ends the statement with an error. SQLite would keep only the error's text, and lets no collation fail.
	fail context.CancelCauseFunc

	reporter warnings.Reporter
	reads    int // of the cluster's tables
	paths    map[string]*jsonPath
	// excerptPaths is nil if SQLite gets the whole data of events.
	excerptPaths []excerptPath
	// withViews has the tokens of the statement and of its views.
	withViews tokens
	uses      flow.Uses
	sources   sources

	// unseen is the first position that earlier runs of this statement have not read; 0: unknown.
	unseen event.Position
	// builtWith has the rights of the earlier runs, as JSON.
	builtWith string
	selected  map[streams]bool // by the reads of events
	// skips is true if a read's lower bound leaves old events out.
	skips bool
	// resumes is true if the statement reads a table of the file, which may give its lower bound.
	resumes bool
	// unfinished counts the reads with a lower bound that have not reached :last.
	unfinished int

	searches []*search
	// queries has the first reads of events, and isCulprit recognizes the data of the event that has failed the statement.
	queries   []client.Query
	isCulprit func(data []byte) bool
	summed    string // the last value of sum or avg that is no number, in quotes

	joins     joinPlanner
	repeated  map[string]any // each is a *repeatedRead
	keptBytes int
}

// execute runs one statement of a script.
func (db *DB) execute(ctx context.Context, script string, words tokens, out Output) error {
	s := &statement{db: db, script: script, words: words, began: time.Now(), reporter: db.newReporter(), paths: map[string]*jsonPath{}}
	s.sources.db = db
	s.joins.db = db
	s.selected = map[streams]bool{}
	s.repeated = map[string]any{}
	s.ctx, s.fail = context.WithCancelCause(ctx)
	defer s.fail(nil)
	db.current = s
	db.conn.SetInterrupt(s.ctx)
	defer db.conn.SetInterrupt(ctx)

	if err := s.checkWords(); err != nil {
		return err
	}
	if s.dropsAbsentSteps() {
		return nil
	}
	if err := s.run(out); err != nil {
		return s.nameEvent(ctx, s.explain(err))
	}
	return nil
}

// describe checks the statement as it was typed, and returns the columns of its result.
func (s *statement) describe(sql string) ([]Column, error) {
	stmt, rest, err := s.db.conn.Prepare(sql)
	if err != nil {
		return nil, err
	}
	defer stmt.Close()
	if stmt == nil || rest != "" {
		return nil, mistakeAt(s.script, s.words.end()-len(rest), "SQLite cannot read this text", "save the statements as UTF-8")
	}
	columns := make([]Column, stmt.ColumnCount())
	for i := range columns {
		columns[i] = Column{Name: stmt.ColumnName(i), JSON: strings.HasPrefix(strings.ToLower(stmt.ColumnDeclType(i)), "json")}
	}
	return columns, nil
}

func (s *statement) run(out Output) (err error) {
	defer recoverFromFullMemory(&err)
	sql := s.script[s.words[0].at:s.words.end()]
	columns, err := s.describe(sql)
	if err != nil {
		return err
	}
	s.checkHiddenAliases()
	sql, err = s.analyze(sql)
	if err != nil {
		return err
	}
	stmt, _, err := s.db.conn.Prepare(sql)
	if err != nil {
		return err
	}
	defer stmt.Close()
	for i := range stmt.BindCount() {
		if name := stmt.BindName(i + 1); name != ":last" {
			return s.mistake(name, "unknown parameter "+name, "the only parameter is :last")
		}
		if err := stmt.BindInt64(i+1, int64(s.db.last)); err != nil {
			return err
		}
	}
	if s.words.writes() {
		if err := s.loadProgress(); err != nil {
			return err
		}
	}
	if err := s.copyRows(stmt, columns, out); err != nil {
		return err
	}
	s.sources.readStoredColumns(stmt.Status(sqlite3.STMTSTATUS_VM_STEP, false))
	s.checkWheres()
	s.checkPaths()
	s.valueChecker().checkValues()
	if s.ctx.Err() != nil {
		return context.Cause(s.ctx)
	}
	if len(columns) > 0 {
		if err := out.End(); err != nil {
			return err
		}
	}
	if !s.words.writes() {
		return nil
	}
	if err := s.checkTableNames(); err != nil {
		return err
	}
	return s.saveProgress()
}

// recoverFromFullMemory is deferred. The library panics when SQLite reports that it has no memory left.
func recoverFromFullMemory(err *error) {
	failure := recover()
	if failure == nil {
		return
	}
	if !strings.Contains(fmt.Sprint(failure), "out of memory") {
		panic(failure)
	}
	*err = errors.New("the statement needs more than 1 GiB of memory; collect fewer rows into one value")
}

// copyRows writes nothing if the statement fails before its first row.
func (s *statement) copyRows(stmt *sqlite3.Stmt, columns []Column, out Output) error {
	more, err := s.step(stmt)
	if err != nil || stmt.ColumnCount() == 0 {
		return err
	}
	if err := out.Begin(columns); err != nil {
		return err
	}
	values := make([]any, len(columns))
	for more {
		if err := stmt.Columns(values...); err != nil {
			return err
		}
		if err := out.Row(values); err != nil {
			return err
		}
		more, err = s.step(stmt)
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *statement) step(stmt *sqlite3.Stmt) (more bool, err error) {
	more = stmt.Step()
	if s.ctx.Err() != nil {
		return false, context.Cause(s.ctx)
	}
	return more, stmt.Err()
}

// warn gives the first warning of each format.
func (s *statement) warn(w warnings.Warning, format string, args ...any) {
	if s.ctx.Err() == nil {
		s.reporter.Once(format).Warn(w, fmt.Sprintf(format, args...))
	}
}
