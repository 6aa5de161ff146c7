package integration

import (
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/outside"
	"github.com/edri-io/edri/internal/base/slow"
)

const historyPage = "../docs/history.md"

func TestCommandsOfTheHistoryPageRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters, err := guide.Read(historyPage)
	must(t, err)
	s := newShell(t)
	s.setenv("EDRI_URL", start(t, 1).URLs()[0])
	last := len(chapters) - 1
	s.run(t, checkedCommands(t, chapters[:last]))
	t.Run(chapters[last].Title, func(t *testing.T) {
		s.env = append(s.env, outside.S3(t).Env()...)
		s.setenv("DUCKDB", outside.Program(t, "duckdb"))
		duckDB := `duckdb() { "$DUCKDB" '` + strings.Join(outside.DuckDBFlags(), "' '") + `' "$@"; }`
		s.run(t, slices.Insert(checkedCommands(t, chapters[last:]), 0, duckDB))
	})
}

// checkedCommands returns the commands of chapters. Each question must find something, and a block of text is the whole answer.
func checkedCommands(t *testing.T, chapters []guide.Chapter) (commands []string) {
	t.Helper()
	free := freeAddressesFor(t, "127.0.0.1:7430")
	for _, chapter := range chapters {
		for _, b := range chapter.Blocks {
			if b.Language == "text" {
				commands = append(commands, "diff - printed <<'END'\n"+strings.Join(b.Lines, "\n")+"\nEND")
			}
			for _, command := range b.Commands() {
				switch {
				case strings.HasPrefix(command, "edri sql "), strings.HasPrefix(command, "duckdb "):
					command += " | tee printed && test $(wc -l <printed) -gt 1 && ! grep NULL printed"
				case strings.HasPrefix(command, "edri events query ") && !strings.Contains(command, "; test"):
					command += " | grep com.example"
				}
				commands = append(commands, free.Replace(command))
			}
		}
	}
	return commands
}
