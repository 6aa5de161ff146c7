package workflows

import (
	"slices"

	"github.com/edri-io/edri/internal/format/replayrules"
)

// isOptional reports whether a replay of foreign code need not ask for a mark. An older SDK knows none of a newer
// SDK's changes. It may continue the run as long as its commands agree with the history.
func (m *machine) isOptional(change string) bool {
	return change == replayrules.ValuesMark || change == replayrules.InputsMark || m.def.olderSDK && replayrules.IsSDKChange(change)
}

// skipOptionalMarks removes them from the records that foreign code must ask for, and returns their number.
func (m *machine) skipOptionalMarks() int {
	if len(m.code.marks) == 0 {
		return 0
	}
	all := m.replay.expected
	m.replay.expected = slices.DeleteFunc(slices.Clone(all), func(r recorded) bool {
		return r.kind == KindVersionMarked && m.isOptional(identityOf(r.data).Change)
	})
	return len(all) - len(m.replay.expected)
}
