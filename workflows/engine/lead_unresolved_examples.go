package engine

import (
	"hash/crc32"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
)

// maxOtherErrors is how many error messages a failure group shows in addition to its example.
const maxOtherErrors = 3

// errorSums has two checksums that distinguish the errors in a group. The first covers the message's gist.Variant,
// and the second covers the whole message.
type errorSums [2]uint32

func sumsOf(text string) errorSums {
	return errorSums{crc32.ChecksumIEEE([]byte(gist.Variant(text))), crc32.ChecksumIEEE([]byte(text))}
}

// otherExamples returns runs whose errors differ from the newest and from each other. Errors that may have
// another cause come before those that differ only in ids.
func (g *failureGroup) otherExamples() []failedRun {
	shown := []failedRun{g.runs[len(g.runs)-1]}
	for by := range len(errorSums{}) {
		for _, r := range g.runs {
			if len(shown) > maxOtherErrors {
				break
			}
			if !slices.ContainsFunc(shown, func(s failedRun) bool { return s.sums[by] == r.sums[by] }) {
				shown = append(shown, r)
			}
		}
	}
	return shown[1:]
}

// errorsOf reads the errors of the runs that are still in a group.
func errorsOf(v *core.View, group string, runs []failedRun) (texts []string, _ error) {
	for _, r := range runs {
		u, err := failures.UnresolvedOf(v, r.number)
		if err != nil {
			return nil, err
		}
		if u.Group() == group {
			texts = append(texts, u.Error)
		}
	}
	return texts, nil
}
