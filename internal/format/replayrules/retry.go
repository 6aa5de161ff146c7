package replayrules

// Forgets replays a history in which a retry has discounted the failure of a request, a child, a permit or a send.
const Forgets = 5

// TrialQuery is the built-in query that the leader asks before it retries a run whose history has new work after
// a failure. If the code asks for that work without the failure too, it was another branch and no reaction.
//
//	input   {"cut": REVISION, "doubtful": [REVISION…], "sure": [REVISION…], "answers": [ANSWER…]}
//	answer  {"fit": N}: the history replays up to the cut without the sure and the last N doubtful failures
const TrialQuery = "edri.trial"

// RepairQuery is the built-in query with which a worker replays the history that a retry or a reset would leave. Its
// input is a changes.Repair, and its answer is a changes.Replayed.
const RepairQuery = "edri.repair"
