package defaults

import (
	"regexp"
	"strconv"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/release"
)

// Oldest is the first release with today's behavior.
const Oldest = "0.7"

// Check returns an error unless this release has the behavior that a program declares. It accepts the empty string,
// and each release from Oldest up to this one.
func Check(declared string) error {
	switch {
	case declared == "":
		return nil
	case !declaration.MatchString(declared) || !IsAtLeast(declared, Oldest):
		return event.Errorf(event.CodeInvalid,
			"defaults %.20q is not supported: every program has the behavior of %s, so remove the option", declared, Oldest)
	case !IsAtLeast(release.Version, declared):
		return event.Errorf(event.CodeInvalid,
			"defaults %q needs edri %s or later, but this is edri %s: upgrade edri", declared, declared, release.Version)
	}
	return nil
}

var (
	declaration   = regexp.MustCompile(`^\d{1,4}\.\d{1,4}$`)
	majorAndMinor = regexp.MustCompile(`^v?(\d{1,4})\.(\d{1,4})`)
)

// IsAtLeast reports whether a version, such as "0.8.1", belongs to the given release, such as "0.8", or to a later
// one. A text that is no version belongs to none.
func IsAtLeast(version, oldest string) bool { return rank(version) >= rank(oldest) }

func rank(version string) int {
	parts := majorAndMinor.FindStringSubmatch(version)
	if parts == nil {
		return -1
	}
	major, _ := strconv.Atoi(parts[1])
	minor, _ := strconv.Atoi(parts[2])
	return major*10_000 + minor
}
