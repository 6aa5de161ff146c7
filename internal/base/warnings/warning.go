package warnings

import "github.com/edri-io/edri/internal/base/defaults"

// Warning is an entry of the catalogue.
type Warning struct {
	Code string
	// Text is the message that several languages share, or "".
	Text string
	// errorFrom is the first version in which a mistake is an error. It is Undeclared for advice.
	errorFrom defaults.Version
}

// IsError reports whether the warning is an error for a program with the defaults v.
func (w Warning) IsError(v defaults.Version) bool {
	return w.errorFrom != defaults.Undeclared && v >= w.errorFrom
}

// Label appends the warning's code to a message.
func (w Warning) Label(message string) string { return message + " [" + w.Code + "]" }

// Finding is a warning that has been found, and that the caller reports.
type Finding struct {
	Warning Warning
	Message string
}
