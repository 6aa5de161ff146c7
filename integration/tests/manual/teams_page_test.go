package manual_test

import (
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// The page's two teams go through a restart, an incident and the console. See testdata/teams.sh.
func TestTwoTeamsShareAClusterAndSeeOnlyTheirOwnData(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters, err := guide.Read("../docs/operate/security/teams.md")
	harness.Must(t, err)
	checks, err := filepath.Abs("testdata/teams.sh")
	harness.Must(t, err)
	setup := []string{"export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH='" + harness.PythonSDK(t) + "'", ". '" + checks + "'"}
	page := guide.Chapter{Blocks: []guide.Block{{Language: "sh", Lines: setup}}}
	for _, chapter := range chapters {
		page.Blocks = append(page.Blocks, chapter.Blocks...)
	}
	for i, b := range page.Blocks {
		if b.Language == "python" {
			page.Blocks[i].Language = "yaml" // runChapter saves only such blocks as files
		}
	}
	runChapter(t, page)
}
