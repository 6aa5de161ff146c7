package lost

// Cause says why events are deleted. Its values appear in the events that tell a reader about deleted
// events which it still needed.
type Cause string

// The values of Cause: a purge of a stream, a retention rule, or the retention of the whole journal.
const (
	ByPurge     Cause = "purge"
	ByRule      Cause = "rule"
	ByRetention Cause = "retention"
)

// These causes appear only in recorded losses: a subscription's changed filter skips the events, or the other side of a
// link has deleted them.
const (
	ByFilter Cause = "filter"
	ByGap    Cause = "gap"
)
