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
	db *DB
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

// watch creates the sources of operands, so that they meet the statement's values.
func (s *sources) watch(operands ...flow.Operand) {
	for _, in := range slices.Concat(operands...) {
		if s.observed(in.Origin) == nil && in.Kind == flow.Virtual {
			for _, arg := range slices.Concat(in.Args...) {
				s.observed(arg.Origin)
			}
		}
	}
}

// noteConstants tells the sources on one side of a comparison about the constants on the other side.
func (s *sources) noteConstants(c flow.Comparison, values, constants flow.Operand) {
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
func (s *sources) observed(o *flow.Origin) *source {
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
	if s.live[fresh.name] == nil {
		fresh.zone = s.db.zone
		s.live[fresh.name] = &fresh
	}
	return s.live[fresh.name]
}

func isConstant(o flow.Operand) bool { return len(o) == 1 && o[0].Kind == flow.Constant }

// tableOf returns the name of an origin's virtual table, or "".
func (s *sources) tableOf(o *flow.Origin) string {
	if s.handles == nil {
		s.handles = map[string]string{}
		for _, name := range []string{"steps", "events", "keys", "runs", "json_each", "generate_series(1, 1)"} {
			code, _ := s.db.bytecode("select 1 from " + name) // if a view of the caller hides steps, the later names correct its handles
			for _, in := range code {
				if in.Op == "VOpen" {
					s.handles[in.P4], _, _ = strings.Cut(name, "(")
				}
			}
		}
	}
	return s.handles[o.Name]
}

// sourceOf returns the source of any origin. The results of calls are known only after the statement has run.
func (s *sources) sourceOf(o *flow.Origin) *source {
	if from := s.observed(o); from != nil {
		return from
	}
	if s.computed[o] == nil {
		s.computed[o] = &source{name: o.Name, zone: s.db.zone}
		s.compute(o, s.computed[o])
	}
	return s.computed[o]
}

// examplesOf returns examples of an operand's values. Of a long list of constants, it keeps one of each form.
func (s *sources) examplesOf(o flow.Operand) (list []example) {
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

// clusterColumns returns the sources of the inputs that are columns of the cluster's tables. It creates missing sources.
func (s *sources) clusterColumns(o flow.Operand) (list []*source) {
	for _, in := range o {
		if in.Kind == flow.Virtual && s.observed(in.Origin) != nil {
			list = append(list, s.observed(in.Origin))
		}
	}
	return list
}

// nameOf is the same for an input in each variant of the statement.
func (s *sources) nameOf(in flow.Input) string {
	if from := s.observed(in.Origin); from != nil {
		return from.name
	}
	return fmt.Sprint(in.Name, in.Value)
}
