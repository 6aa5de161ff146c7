package defaults_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/release"
)

func TestCheckAcceptsTheReleasesFromTheOldestToThisOne(t *testing.T) {
	t.Parallel()
	thisRelease := release.Version[:strings.LastIndex(release.Version, ".")]
	for _, declared := range []string{"", "0.7", "0.8", thisRelease} {
		if err := defaults.Check(declared); err != nil {
			t.Errorf("%q: %v", declared, err)
		}
	}
}

func TestCheckRefusesOtherValues(t *testing.T) {
	t.Parallel()
	const unsupported = "is not supported: every program has the behavior of 0.7, so remove the option"
	for declared, want := range map[string]string{
		"0.6":    `defaults "0.6" ` + unsupported,
		"0.7.0":  unsupported,
		"v0.7":   unsupported,
		"0.7 ":   unsupported,
		"latest": unsupported,
		"0.70":   `defaults "0.70" needs edri 0.70 or later, but this is edri ` + release.Version + ": upgrade edri",
		"99.0":   "upgrade edri",
	} {
		err := defaults.Check(declared)
		if event.CodeOf(err) != event.CodeInvalid || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%q: got %v, want invalid with %q", declared, err, want)
		}
	}
}

func TestCheckNodeRefusesOnlyAnEarlierRelease(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"0.8", "v0.8.0", "0.8.1", "v0.10.0", "v1.0.0-rc1", release.Version} {
		if err := defaults.CheckNode("http://n1", version); err != nil {
			t.Errorf("%q: %v", version, err)
		}
	}
	if err := defaults.CheckNode("http://n1", ""); err == nil {
		t.Error("a node that hides its version is accepted")
	}
	const want = "node http://n1 runs edri 0.7.0, but this SDK needs 0.8 or later: upgrade the nodes first"
	err := defaults.CheckNode("http://n1", "v0.7.0")
	if !errors.As(err, new(*defaults.OldNodeError)) || event.CodeOf(err) != event.CodeInvalid || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("got %v, want invalid with %q", err, want)
	}
}
