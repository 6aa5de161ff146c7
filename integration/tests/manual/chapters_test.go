package manual_test

import (
	"slices"
	"testing"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
)

// continuations are the titles of the chapters that are tested together with the chapter before them.
var continuations = []string{
	"Remove a node",
	"Change a node's address",
	"Retention rules",
	"Purge a stream",
	"Erase personal data permanently (GDPR)",
	"Custom roles: restrict access by team or tenant",
	"Give roles to groups",
	"Lock a person out",
	"Troubleshooting with metrics",
	"edri-server",
	"edri",
}

// joinedChapters returns the chapters of a guide, each with the blocks and tables of its continuations.
func joinedChapters(t *testing.T, page string) (joined []guide.Chapter) {
	t.Helper()
	for _, chapter := range harness.ChaptersOfPages(t, page) {
		if !slices.Contains(continuations, chapter.Title) {
			joined = append(joined, chapter)
			continue
		}
		last := &joined[len(joined)-1]
		last.Blocks = append(last.Blocks, chapter.Blocks...)
		last.Tables = append(last.Tables, chapter.Tables...)
	}
	return joined
}
