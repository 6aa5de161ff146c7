package ids

import (
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
)

// DefaultRunPrefix begins the id of a run whose start has a cause and chose no id. The rest of such an id
// differs when the same cause comes again, so no recipe uses it.
const DefaultRunPrefix = "effect/"

// MaxCauseBytes limits the cause of a start.
const MaxCauseBytes = 1024

// DefaultRunID returns the id for a client's start that chose none. unique is a text that no other run has.
func DefaultRunID(cause, unique string) string {
	if cause == "" {
		return unique
	}
	return DefaultRunPrefix + unique
}

// derive is Sum for a recipe whose parts have a key, which tells clusters apart already.
// Workers use such recipes: they do not know the cluster's id.
func derive(tag string, parts ...[]byte) Hash { return Sum(tag, event.Epoch{}, parts...) }

// RunKey returns the key of a run whose start has a cause. input is JSON, and may be empty.
func RunKey(cluster event.Epoch, cause, workflow, input []byte) Hash {
	return Sum("run", cluster, cause, workflow, Canonical(input))
}

// KeylessRun returns the hash that stands for the key of a run that has none. at is the time of its start or reset.
func KeylessRun(number uint64, at int64) Hash {
	return derive("keyless run", Number(number), Number(uint64(at)))
}

// StartCause returns the cause of a start among the effects of a handler or step. chosenID is the
// run's id if the code chose one. Otherwise the start's index among the effects counts.
func StartCause(work Hash, chosenID string, index int) string {
	if chosenID != "" {
		return work.String() + "/id/" + chosenID
	}
	return work.String() + "/" + strconv.Itoa(index)
}

// ContinuedCause returns the cause of the run that continues the run with a key.
func ContinuedCause(key Hash) string { return derive("continued", key[:]).String() }

// CountedCause returns the cause of a child or spawned run, if the worker of its maker gave none.
func CountedCause(key Hash, seq uint64, id []byte) string {
	return derive("counted call", key[:], Number(seq), id).String()
}

// CallDigest hashes what a run's code asks for: the kind of the call, its name, its input as JSON,
// and any chosen id, stream or subject. It also returns a sum of the input alone, which is never 0.
func CallDigest(kind, name string, input []byte, chosen ...string) (digest Hash, value uint32) {
	input = Canonical(input)
	parts := append(make([][]byte, 0, 8), []byte(kind), []byte(name), input)
	for _, text := range chosen {
		parts = append(parts, []byte(text))
	}
	return derive("digest", parts...), valueSum(input)
}

// Call returns the hash of a run's call. count is the number of the run's earlier calls with the digest.
func Call(key, digest Hash, count uint64) Hash {
	return derive("call", key[:], digest[:], Number(count))
}

// Step returns the effect id of a step: the run's id up to its first slash, and the call's hash.
func Step(runID string, call Hash) string {
	root, _, _ := strings.Cut(runID, "/")
	return root + "/" + call.String()
}
