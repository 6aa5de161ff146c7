package runop

import (
	"testing"

	"github.com/edri-io/edri/internal/format/feature"
)

func TestOlderNodesNeverGetTheFieldFollow(t *testing.T) {
	const tag = 15 << 3
	if o, err := DecodeCancel([]byte{tag, 1}); err != nil || LevelOfTarget(o) != feature.FollowRuns {
		t.Errorf("a cancel that follows: got the level %d, %v", LevelOfTarget(o), err)
	}
	if _, err := DecodeCancel([]byte{tag, 0}); err == nil {
		t.Error("a cancel may state follow as false")
	}
	if _, err := DecodeNote([]byte{tag, 1}); err == nil {
		t.Error("a termination may follow")
	}
}
