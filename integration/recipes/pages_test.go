package recipes

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/integration/cluster"
)

var (
	update   = flag.Bool("update", false, "copy the programs to their pages")
	programs string
	build    = sync.OnceValue(func() error { return cluster.Build(context.Background(), programs) })
)

func TestMain(m *testing.M) {
	var err error
	programs, err = os.MkdirTemp("", "edri-recipes-*")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(programs)
	m.Run()
}

// checks has the test of each page. integration/browser tests the agents.
var checks = map[string]func(*testing.T, *Recipe){
	"overview":       func(_ *testing.T, r *Recipe) { r.TypeAll() },
	"postgresql":     depositsOnce,
	"django":         billsEachOrder,
	"fastapi":        finishesSignups,
	"nextjs":         finishesSignups,
	"debounce":       losesNoEdit,
	"run-alerts":     alertsOnce,
	"run-status":     agreesWithTheList,
	"entity":         sellsEachSeatOnce,
	"sliding-window": coversEachItem,
	"subscription":   chargesEachMonthOnce,
}

// needsSoak skips a test that starts the servers of web frameworks, which takes much processor time.
func needsSoak(t *testing.T) {
	t.Helper()
	if os.Getenv("EDRI_SOAK") == "" {
		t.Skip("runs in make soak, or with EDRI_SOAK=1")
	}
}

func TestRecipesSurviveAKilledWorker(t *testing.T) {
	needsSoak(t)
	t.Parallel()
	must(t, build())
	for page, check := range checks {
		t.Run(page, func(t *testing.T) {
			t.Parallel()
			check(t, Open(t, programs, page))
		})
	}
}

// sourceBlock matches a block of code. Its first line is a comment with the name of a file.
var sourceBlock = regexp.MustCompile("(?ms)^(```(?:python|ts|js|sql)\n(?:\\S+ )?([^\n]*)\n).*?^```$")

func TestPagesShowThePrograms(t *testing.T) {
	pages, err := os.ReadDir(repository + "/docs/recipes")
	must(t, err)
	for _, page := range pages {
		name := strings.TrimSuffix(page.Name(), ".md")
		if checks[name] == nil && name != "agent-python" && name != "agent-typescript" {
			t.Errorf("no test runs %s: add one to checks", page.Name())
		}
		path := filepath.Join(repository, "docs/recipes", page.Name())
		text, err := os.ReadFile(path)
		must(t, err)
		want := sourceBlock.ReplaceAllStringFunc(string(text), func(block string) string {
			match := sourceBlock.FindStringSubmatch(block)
			source, err := os.ReadFile(filepath.Join(repository, "examples/recipes", name, match[2]))
			must(t, err)
			return match[1] + string(source) + "```"
		})
		if *update {
			must(t, os.WriteFile(path, []byte(want), 0o644))
		} else if string(text) != want {
			t.Errorf("%s differs from its program: run this test with -update", page.Name())
		}
	}
}

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %.500s, want %.500s", what, fmt.Sprint(got), fmt.Sprint(want))
	}
}
