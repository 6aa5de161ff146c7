package consensus

import "testing"

func TestThePartsExitWithThePublishedCodes(t *testing.T) {
	t.Parallel()
	got := [...]int{exitError, exitStorage, exitCorruption, exitUndecodable}
	if want := [...]int{ExitError, ExitStorage, ExitCorruption, ExitUndecodable}; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
