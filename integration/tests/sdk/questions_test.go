package sdk_test

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/outside"
	"github.com/edri-io/edri/internal/base/slow"
)

var (
	questionsSeed  = flag.Uint64("questions.seed", 1, "first seed of the drawn questions")
	questionsSeeds = flag.Uint64("questions.seeds", 0, "number of seeds of the drawn questions; default 1, and 100 in a soak")
)

const questionsPerSeed = 160

// The three SDKs and imports of CSV and of JSON records write drawn orders. DuckDB gets the same values in their proper types.
func TestDrawnQuestionsGetDuckDBsAnswerOrARefusal(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	outside.Program(t, "duckdb")
	_, sdk := compileTypeScriptSDK(t)
	url := harness.Start(t, 1).URLs()[0]
	seeds := *questionsSeeds
	if seeds == 0 && harness.Soak() {
		seeds = 100
	}
	for i := range max(seeds, 1) {
		seed := *questionsSeed + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			orders := drawOrders(r, fmt.Sprint("order.", seed))
			writeOrders(t, url, sdk, orders)
			var questions []drawnQuestion
			script := ordersForDuckDB(t, orders)
			for range questionsPerSeed {
				q := drawQuestion(r, orders)
				questions = append(questions, q)
				script += q.duck + "; select 'END';\n"
			}
			compareAnswers(t, url, questions, strings.Split(outside.DuckDB(t, script), "END"))
		})
	}
}

func compareAnswers(t *testing.T, url string, questions []drawnQuestion, answers []string) {
	var plain, refused int
	for i, q := range questions {
		out := harness.Edri(t, url, nil, q.args...)
		got := out.Stdout
		if q.args[0] == "sql" {
			_, got, _ = strings.Cut(got, "\n") // the header
		}
		right := slices.EqualFunc(cellsOf(got), cellsOf(answers[i]), sameCell)
		isRefusal := out.Code != 0 && out.Stdout == "" && strings.Contains(out.Stderr, "unchecked")
		switch {
		case isRefusal && !q.plain:
			refused++
		case out.Code != 0, !right, q.plain && strings.Contains(out.Stderr, "warning:"):
			t.Errorf("edri %q (plain: %t)\ngot %q %s\nDuckDB gives %q for %s", q.args, q.plain, got, out.Stderr, answers[i], q.duck)
		case q.plain:
			plain++
		}
	}
	t.Logf("%d questions: %d plain, %d refused", len(questions), plain, refused)
	if plain == 0 || refused == 0 {
		t.Error("want both plain questions and traps")
	}
}

// cellsOf splits CSV that has only numbers, dates and nulls. A null becomes an empty cell.
func cellsOf(csv string) []string {
	return strings.Split(strings.NewReplacer("\r", "", "\n", ",", "NULL", "", `"`, "").Replace(strings.TrimSpace(csv)), ",")
}

func sameCell(got, want string) bool {
	a, errGot := strconv.ParseFloat(got, 64)
	b, errWant := strconv.ParseFloat(want, 64)
	return got == want || errGot == nil && errWant == nil && math.Abs(a-b) <= 1e-9*max(math.Abs(b), 1)
}
