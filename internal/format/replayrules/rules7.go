package replayrules

// Defaults07 has all of HashedIDs, and the corrections of release 0.7 to workflow code. There are no rules 6.
const Defaults07 = 7

// Attribute has the rules of a run in each event of its history after the first, from Defaults07 on. So any part of
// a history that a reset keeps, or that a person exports, says how to replay it.
const Attribute = "replayrules"

// DefaultsOf returns the value of the field defaults, by which the API and the host protocol describe a run's rules.
func DefaultsOf(rules uint32) string {
	if rules >= Defaults07 {
		return "0.7"
	}
	return ""
}
