package replayrules

import "github.com/edri-io/edri/internal/base/defaults"

// Defaults07 has all of HashedIDs, and is chosen by a worker that declares the defaults of 0.7. So a run keeps the
// defaults with which it began. There are no rules 6.
const Defaults07 = 7

// Attribute has the rules of a run in each event of its history after the first, from Defaults07 on. So any part of
// a history that a reset keeps, or that a person exports, says how to replay it.
const Attribute = "replayrules"

// For returns the rules with which a worker begins runs, if it has the defaults v.
func For(v defaults.Version) uint32 {
	if v >= defaults.V07 {
		return Defaults07
	}
	return HashedIDs
}

// DefaultsOf returns the defaults of a run with these rules.
func DefaultsOf(rules uint32) defaults.Version {
	if rules >= Defaults07 {
		return defaults.V07
	}
	return defaults.Undeclared
}
