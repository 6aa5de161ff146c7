package runop

import (
	"testing"
)

func TestTheFieldFollowIsTrueOrAbsent(t *testing.T) {
	const tag = 15 << 3
	if o, err := DecodeCancel([]byte{tag, 1}); err != nil || !o.Follow {
		t.Errorf("a cancel that follows: got %+v, %v", o, err)
	}
	if _, err := DecodeCancel([]byte{tag, 0}); err == nil {
		t.Error("a cancel may state follow as false")
	}
	if _, err := DecodeNote([]byte{tag, 1}); err == nil {
		t.Error("a termination may follow")
	}
}
