package defaults

import (
	"cmp"
	"strings"

	"github.com/edri-io/edri/event"
)

// OldestNode is the first release whose nodes apply all the rules on which this SDK relies.
const OldestNode = "0.8"

// OldNodeError says that a node is too old for this SDK. Its code is invalid. A client's call fails with it, and a
// worker waits until the node is upgraded.
type OldNodeError struct {
	URL     string
	Version string // as the node's status has it, such as "v0.7.0"
}

// CheckNode returns an *OldNodeError if a node's version is before OldestNode. Only such a node reports no
// version to a caller that may not read its status.
func CheckNode(url, version string) error {
	if IsAtLeast(version, OldestNode) {
		return nil
	}
	return &OldNodeError{URL: url, Version: cmp.Or(version, "0.7.0 or earlier")}
}

// Error names the node, both versions and the remedy.
func (e *OldNodeError) Error() string { return e.Unwrap().Error() }

// Unwrap returns the error as an *event.Error.
func (e *OldNodeError) Unwrap() error {
	return event.Errorf(event.CodeInvalid, "node %s runs edri %s, but this SDK needs %s or later: upgrade the nodes first",
		e.URL, strings.TrimPrefix(e.Version, "v"), OldestNode)
}
