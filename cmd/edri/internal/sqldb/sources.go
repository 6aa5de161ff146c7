package sqldb

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
)

// sources has the sources of a statement's operands.
type sources struct {
	// handles has the names of the virtual tables, by their handles in the bytecode.
	handles map[string]string
	// live has the sources that meet values while the statement runs: 'PATH' and TABLE.COLUMN.
	live     map[string]*source
	stored   map[[3]int]*storedColumn // by database, root page and column
	computed map[*flow.Origin]*source
}

// bytecode returns the instructions of a statement, without its triggers.
func (db *DB) bytecode(sql string) (code []flow.Instruction, err error) {
	rows, err := db.query("explain " + sql)
	for at, row := range rows {
		number := func(column int) int {
			n, _ := strconv.Atoi(row[column])
			return n
		}
		if number(0) != at {
			break
		}
		code = append(code, flow.Instruction{Op: row[1], P1: number(2), P2: number(3), P3: number(4), P4: row[5], P5: number(6)})
	}
	return code, err
}

// analyze finds the statement's uses of values, and prepares their sources. It returns the SQL to run.
func (s *statement) analyze(sql string) (string, error) {
	if s.words[0].is("explain", "pragma") {
		return sql, nil
	}
	if !s.words.has("select", "update", "delete") {
		return s.joinDifferences(sql), nil
	}
	code, err := s.db.bytecode(sql)
	if err != nil {
		return "", err
	}
	s.sources = sources{live: map[string]*source{}, stored: map[[3]int]*storedColumn{}, computed: map[*flow.Origin]*source{}}
	s.withViews = s.wordsWithViews()
	sql, s.uses = s.collate(sql, s.usesOf(code))
	for _, c := range s.uses.Comparisons {
		s.watch(c.Left, c.Right)
		s.noteConstants(c, c.Left, c.Right)
		s.noteConstants(c, c.Right, c.Left)
	}
	for _, call := range s.uses.Calls {
		if isJudged(call.Name) || isPattern(call.Name) || call.Name == "length" || call.Name == "sum" || call.Name == "avg" {
			s.watch(call.Args...)
		}
		for _, in := range slices.Concat(call.Args...) {
			if isPattern(call.Name) && s.observed(in.Origin) != nil {
				s.observed(in.Origin).matched = true
			}
			if call.Name == "typeof" && s.observed(in.Origin) != nil {
				s.observed(in.Origin).typeTested = true
			}
		}
	}
	s.watch(s.uses.Rows...)
	s.watch(s.uses.Conditions)
	s.clusterColumns(s.nullTests())
	return s.speedUpJoins(s.adaptToZone(sql)), nil
}

func (s *statement) usesOf(code []flow.Instruction) flow.Uses {
	return flow.Analyze(code, s.withViews.count("order"))
}

// wordsWithViews returns the tokens of the statement and of the views that it reads.
func (s *statement) wordsWithViews() tokens {
	words := slices.Clone(s.words)
	views, _ := s.db.query(`select name, sql from sqlite_schema where type = 'view'
		union all select name, sql from sqlite_temp_schema where type = 'view'`) // only checks depend on it
	for {
		i := slices.IndexFunc(views, func(view []string) bool { return words.readsTable(view[0]) })
		if i < 0 {
			return words
		}
		definition, _ := split(views[i][1])
		words = append(words, definition[0]...)
		views = slices.Delete(views, i, i+1)
	}
}

// watch creates the sources of operands, so that they meet the statement's values.
func (s *statement) watch(operands ...flow.Operand) {
	for _, in := range slices.Concat(operands...) {
		if s.observed(in.Origin) == nil && in.Kind == flow.Virtual {
			for _, arg := range slices.Concat(in.Args...) {
				s.observed(arg.Origin)
			}
		}
	}
}

// noteConstants tells the sources on one side of a comparison about the constants on the other side.
func (s *statement) noteConstants(c flow.Comparison, values, constants flow.Operand) {
	for _, in := range values {
		from := s.observed(in.Origin)
		if from == nil {
			continue
		}
		for _, constant := range constants {
			if constant.Kind != flow.Constant {
				continue
			}
			e := s.sourceOf(constant.Origin).examples[0].converted(constant.Affinity)
			if c.Relation == flow.Equal {
				from.noteSearch(e)
			}
			if c.Collation == "" && len(from.bounds) < maxBounds && (e.kind == numeralKind || e.kind == timeKind) {
				from.bounds = append(from.bounds, bound{example: e, zone: s.db.zone})
			}
		}
	}
}

// observed returns the source of a column or a path, and nil for any other origin.
func (s *statement) observed(o *flow.Origin) *source {
	var fresh source
	switch {
	case o.Kind == flow.Stored:
		return &s.storedColumn(o).source
	case o.Kind == flow.Virtual && o.Column < len(s.db.columns[s.tableOf(o)]):
		fresh = s.db.columns[s.tableOf(o)][o.Column]
	case (o.Name == "->>" || o.Name == "json_extract") && len(o.Args) == 2 && isConstant(o.Args[1]):
		fresh.name = fmt.Sprintf("'%v'", o.Args[1][0].Value)
	default:
		return nil
	}
	if s.sources.live[fresh.name] == nil {
		fresh.zone = s.db.zone
		s.sources.live[fresh.name] = &fresh
	}
	return s.sources.live[fresh.name]
}

func isConstant(o flow.Operand) bool { return len(o) == 1 && o[0].Kind == flow.Constant }

// tableOf returns the name of an origin's virtual table, or "".
func (s *statement) tableOf(o *flow.Origin) string {
	if s.sources.handles == nil {
		s.sources.handles = map[string]string{}
		for _, name := range []string{"steps", "events", "keys", "runs", "json_each", "generate_series(1, 1)"} {
			code, _ := s.db.bytecode("select 1 from " + name) // if a view of the caller hides steps, the later names correct its handles
			for _, in := range code {
				if in.Op == "VOpen" {
					s.sources.handles[in.P4], _, _ = strings.Cut(name, "(")
				}
			}
		}
	}
	return s.sources.handles[o.Name]
}

// sourceOf returns the source of any origin. The results of calls are known only after the statement has run.
func (s *statement) sourceOf(o *flow.Origin) *source {
	if from := s.observed(o); from != nil {
		return from
	}
	if s.sources.computed[o] == nil {
		s.sources.computed[o] = &source{name: o.Name, zone: s.db.zone}
		s.compute(o, s.sources.computed[o])
	}
	return s.sources.computed[o]
}

// examplesOf returns examples of an operand's values. Of a long list of constants, it keeps one of each form.
func (s *statement) examplesOf(o flow.Operand) (list []example) {
	forms := map[form]bool{}
	for _, in := range o {
		for _, e := range s.sourceOf(in.Origin).examples {
			if e.mayBeLeftOut() {
				continue
			}
			e = e.converted(in.Affinity)
			if len(list) < maxForms || !e.from.constant || !forms[e.form] {
				forms[e.form] = true
				list = append(list, e)
			}
		}
	}
	return list
}

// feed gives the first column of a query to a source. Only checks depend on it, so a failed query gives nothing.
func (db *DB) feed(to *source, sql string, args ...example) {
	stmt, _, err := db.conn.Prepare(sql)
	if err != nil {
		return
	}
	defer stmt.Close()
	for i, arg := range args {
		if err := bind(stmt, i+1, arg.value); err != nil {
			return
		}
	}
	row := make([]any, 1)
	for stmt.Step() && stmt.Columns(row...) == nil {
		to.meet(row[0])
	}
}
