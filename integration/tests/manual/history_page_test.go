package manual_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/outside"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestCommandsOfTheHistoryPageRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters := harness.ChaptersOfPages(t, "../docs/guides/events/history.md", "../docs/reference/data/where.md", harness.ReadModelsPage)
	s := harness.NewShell(t)
	s.Setenv("EDRI_URL", harness.Start(t, 1).URLs()[0])
	pandas := slices.IndexFunc(chapters, func(c guide.Chapter) bool { return c.Title == "Load events into pandas or a BI tool" })
	s.Run(t, checkedCommands(t, slices.Concat(chapters[:pandas], chapters[pandas+1:])))
	t.Run(chapters[pandas].Title, func(t *testing.T) {
		python, err := filepath.Abs("../bin/.pandas/bin/python")
		harness.Must(t, err)
		harness.SkipUnless(t, "pandas: run make pandas", python, "--version")
		s.Setenv("PANDAS", python)
		s.Run(t, slices.Insert(checkedCommands(t, chapters[pandas:pandas+1]), 0, `python3() { "$PANDAS" "$@" >printed; }`))
	})
	t.Run("export", func(t *testing.T) {
		s.Env = append(s.Env, outside.S3(t).Env()...)
		s.Setenv("DUCKDB", outside.Program(t, "duckdb"))
		duckDB := `duckdb() { "$DUCKDB" '` + strings.Join(outside.DuckDBFlags(), "' '") + `' "$@"; }`
		export := harness.ChaptersOfPages(t, "../docs/operate/data/export.md", changelogPage)
		s.Run(t, slices.Insert(checkedCommands(t, export), 0, duckDB))
	})
}

// checkedCommands returns the commands of chapters. Each question must find something, and a block of text is the whole answer.
func checkedCommands(t *testing.T, chapters []guide.Chapter) (commands []string) {
	t.Helper()
	free := harness.FreeAddressesFor(t, "127.0.0.1:7430")
	for _, chapter := range chapters {
		for _, b := range chapter.Blocks {
			if b.Language == "text" {
				commands = append(commands, "diff - printed <<'END'\n"+strings.Join(b.Lines, "\n")+"\nEND")
			}
			for _, command := range b.Commands() {
				switch {
				case strings.HasPrefix(command, "edri sql "), strings.HasPrefix(command, "duckdb "):
					command += " 2>warned | tee printed && ! grep . warned && test $(wc -l <printed) -gt 1 && ! grep NULL printed"
				case strings.HasPrefix(command, "edri events query ") && !strings.Contains(command, "; test"):
					command += " | grep com.example"
				}
				commands = append(commands, free.Replace(command))
			}
		}
	}
	return commands
}
