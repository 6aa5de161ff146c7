package workflowapi

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/internal/auth"
	"github.com/edri-io/edri/api/internal/backend"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine"
)

// commitOpsField is the number of the field ops in edri.v1.Commit.
const commitOpsField = 7

// WarnOfRepeatedSteps logs each operation of a client's commit that would repeat an at-most-once step. The node cannot
// refuse such a commit, because the operation does not say whether a person has confirmed the repeat. A malformed
// commit is refused later, when it is submitted.
func WarnOfRepeatedSteps(ctx context.Context, s *backend.Service, commit []byte) {
	fields := wire.Walk(commit)
	for fields.Next() {
		if fields.Number != commitOpsField {
			continue
		}
		run := resumedRun(fields.Bytes)
		if run == nil {
			continue
		}
		if err := checkResumeLocally(ctx, s, run); event.CodeOf(err) == event.CodeCheckFailed {
			s.Config.Logger.Warn("a commit asks to repeat an at-most-once step",
				"run", run.Id, "principal", auth.CallerOf(ctx).Principal, "why", err)
		}
	}
}

// checkResumeLocally is checkResume without a call to the leader, which would delay the client's later commits.
func checkResumeLocally(ctx context.Context, s *backend.Service, m *edriv1.PauseRun) error {
	v := s.Config.Node.View()
	defer v.Close()
	r, err := runFor(ctx, v, m.Id, m.Number, core.Control)
	if err != nil {
		return err
	}
	return engine.CheckResume(v, m.Id, r.Number)
}

// resumedRun returns the run that an encoded edri.v1.Op resumes or retries, or nil.
func resumedRun(op []byte) *edriv1.PauseRun {
	field := wire.Walk(op)
	if !field.Next() {
		return nil
	}
	switch field.Number {
	case ops.PauseRun:
		var m edriv1.PauseRun
		if proto.Unmarshal(field.Bytes, &m) == nil && !m.Paused {
			return &m
		}
	case ops.RetryRun:
		var m edriv1.RetryRun
		if proto.Unmarshal(field.Bytes, &m) == nil {
			return &edriv1.PauseRun{Id: m.Id, Number: m.Number}
		}
	}
	return nil
}
