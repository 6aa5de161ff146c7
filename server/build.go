package server

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/edri-io/edri/internal/base/release"
)

// Build describes the binary. Every field has a value, even if the binary has no build information
// (as in tests).
type Build struct {
	Version  string `json:"version"`  // such as "v1.2.0"
	Revision string `json:"revision"` // the commit, with "+dirty" if files were modified; the version that go install fetched; or "unknown"
	Time     string `json:"time"`     // of the revision, RFC 3339; else "unknown"
	Go       string `json:"go"`       // such as "go1.27.0"
	Platform string `json:"platform"` // such as "linux/amd64"
}

// make dist sets these with the linker. The go command finds no commit in some kinds of checkout.
var distRevision, distTime string

// ReadBuild reads the build information that the go command or make dist put into the binary.
func ReadBuild() Build {
	info, _ := debug.ReadBuildInfo() // nil where there is none
	b := buildFrom(info)
	if distRevision != "" {
		b.Revision, b.Time = distRevision, distTime
	}
	return b
}

func buildFrom(info *debug.BuildInfo) Build {
	b := Build{Version: "v" + release.Version, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	var dirty, fetched string
	if info != nil {
		if info.Main.Version != "(devel)" {
			fetched = info.Main.Version
		}
		for _, s := range info.Settings {
			switch {
			case s.Key == "vcs.revision":
				b.Revision = s.Value
			case s.Key == "vcs.time":
				b.Time = s.Value
			case s.Key == "vcs.modified" && s.Value == "true":
				dirty = "+dirty"
			}
		}
	}
	if b.Revision != "" {
		b.Revision = b.Revision[:min(len(b.Revision), 12)] + dirty
	}
	b.Revision = cmp.Or(b.Revision, fetched, "unknown")
	b.Time = cmp.Or(b.Time, "unknown")
	return b
}

// String returns one line for people.
func (b Build) String() string {
	if b.Time == "unknown" {
		return fmt.Sprintf("%s (revision %s, %s, %s)", b.Version, b.Revision, b.Go, b.Platform)
	}
	return fmt.Sprintf("%s (revision %s of %s, %s, %s)", b.Version, b.Revision, b.Time, b.Go, b.Platform)
}
