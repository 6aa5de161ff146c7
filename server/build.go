package server

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
)

// Build describes the binary. Every field has a value, even if the binary has no build information
// (as in tests).
type Build struct {
	Version  string `json:"version"`  // of the module, such as "v1.2.0", else "devel"
	Revision string `json:"revision"` // the commit, with "+dirty" if files were modified; or "unknown"
	Time     string `json:"time"`     // of the revision, RFC 3339; else "unknown"
	Go       string `json:"go"`       // such as "go1.26.0"
	Platform string `json:"platform"` // such as "linux/amd64"
}

// make dist sets these with the linker. The go command would take the version from a tag, and it
// finds no commit in some kinds of checkout.
var distVersion, distRevision, distTime string

// ReadBuild reads the build information that the go command or make dist put into the binary.
func ReadBuild() Build {
	info, _ := debug.ReadBuildInfo() // nil where there is none
	b := buildFrom(info)
	if distVersion != "" {
		b.Version, b.Revision, b.Time = distVersion, distRevision, distTime
	}
	return b
}

func buildFrom(info *debug.BuildInfo) Build {
	b := Build{Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	dirty := ""
	if info != nil {
		b.Version = info.Main.Version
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
	if b.Version == "(devel)" {
		b.Version = ""
	}
	b.Version = cmp.Or(b.Version, "devel")
	if b.Revision != "" {
		b.Revision = b.Revision[:min(len(b.Revision), 12)] + dirty
	}
	b.Revision = cmp.Or(b.Revision, "unknown")
	b.Time = cmp.Or(b.Time, "unknown")
	return b
}

// String returns one line for people.
func (b Build) String() string {
	if b.Version != "devel" && b.Revision == "unknown" { // go install records only the version
		return fmt.Sprintf("%s (%s, %s)", b.Version, b.Go, b.Platform)
	}
	return fmt.Sprintf("%s (revision %s of %s, %s, %s)", b.Version, b.Revision, b.Time, b.Go, b.Platform)
}
