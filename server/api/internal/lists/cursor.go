package lists

import (
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// BindCursor adds the epoch to the cursor of a list of runs. A restore may undo the work that a
// batch has done before the cursor.
func BindCursor(v *core.View, cursor string) string {
	if cursor == "" {
		return cursor
	}
	return cursor + "." + v.Epoch.String()
}

// UnbindCursor is the inverse of BindCursor. It refuses a cursor of another epoch.
func UnbindCursor(v *core.View, bound string) (string, error) {
	cursor, text, _ := strings.Cut(bound, ".")
	epoch, err := event.ParseEpoch(text)
	switch {
	case err != nil:
		return bound, nil // a cursor without an epoch, or no cursor at all
	case v.Epoch.IsZero():
		return "", event.Errorf(event.CodeUnavailable, "the node has not joined a cluster")
	case epoch != v.Epoch:
		return "", event.Errorf(event.CodeEpochChanged, "cursor of epoch %s: the cluster was restored or replaced; begin again without the cursor", epoch)
	}
	return cursor, nil
}
