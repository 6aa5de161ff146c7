package consensus

import (
	"testing"

	"github.com/edri-io/edri/consensus/internal/shared"
)

func TestThePartsExitWithThePublishedCodes(t *testing.T) {
	t.Parallel()
	got := [...]int{shared.ExitError, shared.ExitStorage, shared.ExitCorruption, shared.ExitUndecodable}
	if want := [...]int{ExitError, ExitStorage, ExitCorruption, ExitUndecodable}; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
