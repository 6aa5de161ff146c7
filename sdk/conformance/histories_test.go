package conformance_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/workflows"
)

// The tests of integration/tests/sdk replay every history that they find. This test says which ones they must find.
func TestEachLanguageHasOpenRunsThatWereRepairedAndAnswered(t *testing.T) {
	t.Parallel()
	repairs := []string{"retry of a failed run", "retry of a paused run", "reset", workflows.KindUpdateCompleted}
	wanted := map[string][]string{
		// A run with rules 5 asks no question about a deploy, so a person can answer none. It has answered updates instead.
		"5": repairs,
		"7": append(slices.Clone(repairs), workflows.KindChangesAnswered),
	}
	for _, language := range []string{"go", "python", "typescript"} {
		for rules, facts := range wanted {
			folder := filepath.Join("histories", language, "20d0eb45-rules"+rules)
			if ended := readHistories(t, folder); len(ended) < 80 {
				t.Errorf("%s has %d histories, want one for each scenario", folder, len(ended))
			}
			open := readHistories(t, folder+"-open")
			for _, fact := range facts {
				if !slices.ContainsFunc(open, func(has map[string]bool) bool { return has[fact] && has["rules "+rules] && !has["end"] }) {
					t.Errorf("%s has no open run with rules %s and a %s", language, rules, fact)
				}
			}
		}
	}
}

// readHistories returns the facts of each history in a folder.
func readHistories(t *testing.T, folder string) (histories []map[string]bool) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "*.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		has := map[string]bool{}
		for line := range bytes.Lines(text) {
			var e historyEvent
			if err := json.Unmarshal(line, &e); err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			has[e.fact()] = true
			if e.ReplayRules != "" {
				has["rules "+e.ReplayRules] = true
			}
			has["hashed ids"] = has["hashed ids"] || e.CallIDs != ""
		}
		has["rules 5"] = has["hashed ids"] && !has["rules 7"] // only later rules name themselves in a history
		histories = append(histories, has)
	}
	return histories
}

type historyEvent struct {
	Type, ReplayRules, CallIDs string
	Data                       json.RawMessage
}

func (e historyEvent) fact() string {
	switch kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix); kind {
	case workflows.KindReset:
		if bytes.Contains(e.Data, []byte(`"retry":true`)) {
			return "retry of a failed run"
		}
		return "reset"
	case workflows.KindRetryRequested:
		return "retry of a paused run"
	case workflows.KindCompleted, workflows.KindFailed, workflows.KindCanceled, workflows.KindContinued, workflows.KindTerminated:
		return "end"
	default:
		return kind
	}
}
