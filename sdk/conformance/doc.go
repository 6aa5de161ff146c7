// Package conformance holds the scenarios of the conformance suite, which `edri workflow conform`
// plays. README.md in this folder specifies the suite.
package conformance

import "embed"

// Scenarios has the files scenarios/*.yaml.
//
//go:embed scenarios/*.yaml
var Scenarios embed.FS
