package harness

import (
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/nginx"
)

const SystemdUnit = "../packaging/files/edri.service"

const ReadModelsPage = "../docs/guides/events/read-models.md"

// ChaptersOfPages returns the chapters of several pages, in order.
func ChaptersOfPages(t *testing.T, pages ...string) (all []guide.Chapter) {
	t.Helper()
	for _, page := range pages {
		chapters, err := guide.Read(page)
		Must(t, err)
		all = append(all, chapters...)
	}
	return all
}

// StartNginxOfThePage starts nginx with the server block of docs/guides/protocols/http-proxy.md in front of a node, and returns its URL.
func StartNginxOfThePage(t *testing.T, node *cluster.Node) string {
	t.Helper()
	chapters, err := guide.Read("../docs/guides/protocols/http.md")
	Must(t, err)
	free, err := cluster.FreeAddresses(1)
	Must(t, err)
	for _, chapter := range chapters {
		for _, b := range chapter.Blocks {
			if b.Language == "nginx" {
				directives := strings.Join(b.Lines[1:len(b.Lines)-1], "\n")
				nginx.Start(t, strings.NewReplacer("127.0.0.1:7420", node.API, "127.0.0.1:8420", free[0]).Replace(directives))
				return "http://" + free[0]
			}
		}
	}
	t.Fatal("the page has no configuration of nginx")
	return ""
}

func ChapterOf(t *testing.T, page, title string) *guide.Chapter {
	t.Helper()
	chapters, err := guide.Read(page)
	Must(t, err)
	chapter, err := guide.Find(chapters, title)
	Must(t, err)
	return &chapter
}

var NamesFile = regexp.MustCompile(`^(?:#|//) ([\w-]+\.\w+)$`)

// PipelineCommands take a text through the document pipeline of an SDK's examples.
func PipelineCommands(build, program, approval string) []string {
	return []string{
		build,
		program + " work &",
		`printf 'Orders grew. Nobody knows why.\n\nCosts fell. That is good.\n' >report.txt`,
		program + " submit report-1 report.txt >printed",
		`printf 'Orders grew.\nCosts fell.\n' | diff - printed`,
		"edri workflow signal report-1 decision --input '" + approval + "'",
		"edri workflow wait report-1",
	}
}
