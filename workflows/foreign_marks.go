package workflows

import (
	"slices"

	"github.com/edri-io/edri/internal/format/replayrules"
)

// isOptional reports whether an SDK may skip the recorded version of a named change (see Version) in a
// replay. An older SDK does not know the changes that a newer SDK records. The older SDK may continue the
// run as long as its commands match the history.
func (m *machine) isOptional(change string) bool {
	return change == replayrules.ValuesMark || change == replayrules.InputsMark || m.def.olderSDK && replayrules.IsSDKChange(change)
}

// skipOptionalMarks removes the version records that an SDK may skip (see isOptional) from the records that
// the replay expects. It returns how many it removed.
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
