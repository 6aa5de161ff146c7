package sqldb

import (
	"slices"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
)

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
	s.sources = sources{db: s.db, live: map[string]*source{}, stored: map[[3]int]*storedColumn{}, computed: map[*flow.Origin]*source{}}
	s.excerptPaths = s.db.excerptPathsOf(s.words, code)
	s.withViews = s.wordsWithViews()
	sql, s.uses = s.collator().collate(sql, s.collator().usesOf(code))
	for _, c := range s.uses.Comparisons {
		s.sources.watch(c.Left, c.Right)
		s.sources.noteConstants(c, c.Left, c.Right)
		s.sources.noteConstants(c, c.Right, c.Left)
	}
	for _, call := range s.uses.Calls {
		if isJudged(call.Name) || isPattern(call.Name) || call.Name == "length" || call.Name == "sum" || call.Name == "avg" {
			s.sources.watch(call.Args...)
		}
		for _, in := range slices.Concat(call.Args...) {
			if isPattern(call.Name) && s.sources.observed(in.Origin) != nil {
				s.sources.observed(in.Origin).matched = true
			}
			if call.Name == "typeof" && s.sources.observed(in.Origin) != nil {
				s.sources.observed(in.Origin).typeTested = true
			}
		}
	}
	s.sources.watch(s.uses.Rows...)
	s.sources.watch(s.uses.Conditions)
	s.sources.clusterColumns(nullTests(s.withViews, s.uses))
	return s.joins.speedUpJoins(s.adaptToZone(sql), s.uses.Comparisons), nil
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
