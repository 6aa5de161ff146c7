package engine

import (
	"hash/crc32"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
)

// maxOtherErrors is how many more error messages are shown for a group of similar failures, besides the
// message of its newest run.
const maxOtherErrors = 3

// errorSums has two checksums of an error message, to tell similar failures apart. The first covers only the message's
// words and possible HTTP status codes (gist.Variant). The second covers the whole message.
type errorSums [2]uint32

func sumsOf(text string) errorSums {
	return errorSums{crc32.ChecksumIEEE([]byte(gist.Variant(text))), crc32.ChecksumIEEE([]byte(text))}
}

// otherExamples picks a few runs of the group whose error messages differ from each other and from the newest run's
// message. Messages with different wording come first, because they may have another cause. Messages that differ only
// in ids come last.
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

// errorsOf reads the error messages of the given runs. It skips runs that no longer belong to the given
// group of failures.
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
