package changes

import (
	"encoding/json"
	"slices"
)

// Repair describes the history that a retry or a reset would leave, so that a worker can replay it first.
type Repair struct {
	// Cut is the last revision that the new run keeps. It is 0 for a paused run, which keeps its history.
	Cut uint64 `json:"cut,omitempty"`
	// Failures has the revisions of the failures that a retry discards.
	Failures []uint64 `json:"failures,omitempty"`
	// Retry is false for a reset.
	Retry bool `json:"retry,omitempty"`
	// Inputs has the outcomes that the new run gets from the discarded part of the history.
	Inputs []Input `json:"inputs,omitempty"`
	// Answers has the workflow's stored answers.
	Answers []Answer `json:"answers,omitempty"`
}

// Input is a history event that a run has yet to receive.
type Input struct {
	Kind string          `json:"kind"`
	Data json.RawMessage `json:"data"`
}

// Replayed is the result of the replay of a Repair.
type Replayed struct {
	// Done is true if the replay has a result.
	Done bool `json:"done"`
	// Pause says why the run would be paused. It is empty if the run would continue.
	Pause string `json:"pause,omitempty"`
	// Risk says what could happen if a person ends that pause by accepting repeated work.
	Risk string `json:"risk,omitempty"`
	// Calls has the changed calls that need an answer.
	Calls []Call `json:"calls,omitempty"`
}

// Encode returns the input of the query for a replay.
func (r *Repair) Encode() ([]byte, error) { return json.Marshal(r) }

// Decode reads a worker's reply to that query.
func (r *Replayed) Decode(reply []byte) error { return json.Unmarshal(reply, r) }

// MarshalAnswers returns answers as they appear in the input of a query.
func MarshalAnswers(answers []Answer) ([]byte, error) { return json.Marshal(answers) }

// Choices returns the values of --same-work and of --other-work that answer for all calls. The first list is empty
// unless every call can be the same work.
func Choices(calls []Call) (same, other []string) {
	mayBeSame := true
	for _, c := range calls {
		if c.Moved {
			continue
		}
		mayBeSame = mayBeSame && c.Becomes != ""
		other = append(other, c.Name)
		if c.Becomes == c.Name {
			same = append(same, c.Name)
		} else {
			same = append(same, c.Name+"="+c.Becomes)
		}
	}
	if !mayBeSame {
		same = nil
	}
	return slices.Compact(slices.Sorted(slices.Values(same))), slices.Compact(slices.Sorted(slices.Values(other)))
}
