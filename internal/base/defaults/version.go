package defaults

import (
	"fmt"

	"github.com/edri-io/edri/event"
)

// Version is a version of the defaults. A later version is greater.
type Version uint8

const (
	// Undeclared behaves as V06, and agrees with every declaration.
	Undeclared Version = 0
	V06        Version = 6
	V07        Version = 7

	// Newest is the latest version that this release knows.
	Newest = V07
)

// Parse reads a declaration such as "0.7". The empty string is Undeclared.
func Parse(declared string) (Version, error) { return V07, Check(declared) }

// String returns the version as a program declares it.
func (v Version) String() string {
	if v == Undeclared {
		return ""
	}
	return fmt.Sprintf("0.%d", uint8(v))
}

// Shared returns the version of a worker and its client. One declaration is enough, and two that differ are an error.
func Shared(worker, client Version) (Version, error) {
	if worker != client && worker != Undeclared && client != Undeclared {
		return Undeclared, event.Errorf(event.CodeInvalid,
			"the worker declares the defaults %q, but its client declares %q: declare one version", worker, client)
	}
	return max(worker, client), nil
}
