package server

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
)

// checkedAppend is a commit that expects a revision of one stream, and appends to another.
type checkedAppend struct {
	checks, appends int
	expected        event.Revision
}

// checkedOutcome has the revision that a commit has found, and the appended revision or 0.
type checkedOutcome struct{ found, appended event.Revision }

var threeStreams = porcupine.Model{
	Init: func() any { return [3]event.Revision{} },
	Step: func(state, input, output any) (bool, any) {
		heads, _ := state.([3]event.Revision)
		commit, _ := input.(checkedAppend)
		want := checkedOutcome{found: heads[commit.checks]}
		if want.found == commit.expected {
			heads[commit.appends]++
			want.appended = heads[commit.appends]
		}
		return output == want, heads
	},
}

func (a checkedAppend) commit(n *linked) checkedOutcome {
	result, err := n.Commit(n.ctx,
		client.CheckStreamOp(fmt.Sprint(a.checks), event.Expected(a.expected)),
		client.AppendOp(fmt.Sprint(a.appends), event.ExpectAny, event.Event{Source: "/test", Type: "test"}))
	if err == nil {
		return checkedOutcome{a.expected, result.Results[1].Revision}
	}
	if failed, ok := errors.AsType[*event.Error](err); ok && len(failed.Violations) == 1 {
		return checkedOutcome{found: failed.Violations[0].Err.Actual}
	}
	n.Errorf("commit %+v: %v", a, err)
	return checkedOutcome{}
}

// In each round, three nodes check each other's streams in a circle. So one commit at least must hold, and one must fail.
func TestRacingStreamChecksAreLinearizable(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	nodes := clusterOfThree(t)
	for _, n := range nodes {
		n.get(t, "/metrics", func(_ int, metrics string) bool {
			return strings.Contains(metrics, fmt.Sprintf("\nedri_feature_level %d\n", feature.Newest))
		})
	}
	var history []porcupine.Operation
	var clock atomic.Int64
	var heads [3]event.Revision
	for range 40 {
		before := heads
		var round [3]porcupine.Operation
		var racers sync.WaitGroup
		for i, n := range nodes {
			racers.Go(func() {
				next := (i + 1) % len(nodes)
				input := checkedAppend{checks: next, appends: i, expected: before[next]}
				began := clock.Add(1)
				output := input.commit(n)
				round[i] = porcupine.Operation{ClientId: i, Input: input, Output: output, Call: began, Return: clock.Add(1)}
				heads[i] = max(heads[i], output.appended)
			})
		}
		racers.Wait()
		history = append(history, round[:]...)
	}
	if !porcupine.CheckOperations(threeStreams, history) {
		t.Errorf("no order explains these commits: %+v", history)
	}
}

// The rule of docs/guides/events/decide-in-handlers.md: decisions conflict only if they share a tag.
func TestAKeyForEachTagGuardsARuleAcrossStreams(t *testing.T) {
	t.Parallel()
	c, ctx := withKeys(t)
	var unused event.Position // each decision has read both keys before any commit
	enroll := func(student, course string) error {
		_, err := c.Commit(ctx,
			client.PutKeyOp("default", student, nil, client.PutOptions{Expected: &unused}),
			client.PutKeyOp("default", course, nil, client.PutOptions{Expected: &unused}),
			client.AppendOp(course+"/"+student, event.ExpectAny, event.Event{Source: "/test", Type: "enrolled"}))
		return err
	}
	if err := errors.Join(enroll("student/1", "course/1"), enroll("student/2", "course/2")); err != nil {
		t.Fatal(err)
	}
	codeIs(t, "the same course", enroll("student/3", "course/1"), event.CodeCheckFailed)
	codeIs(t, "the same student", enroll("student/1", "course/3"), event.CodeCheckFailed)
}
