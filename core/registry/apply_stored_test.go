package registry

import (
	"testing"

	"github.com/edri-io/edri/internal/format/wire"
)

func TestAnOldChangeWithTheLevelOfItsTypesIsDecoded(t *testing.T) {
	t.Parallel()
	old := wire.AppendUint((&Change{Set: "a"}).encode(), 8, 4)
	if got, err := decodeApply(old); err != nil || got.Set != "a" {
		t.Errorf("got %+v, %v", got, err)
	}
}
