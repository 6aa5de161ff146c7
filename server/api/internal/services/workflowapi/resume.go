package workflowapi

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/workflows/engine"
)

// commitOpsField is the number of the field ops in edri.v1.Commit.
const commitOpsField = 7

// GateRepairs returns the check that passes the repairs in a client's commit through the gate. A malformed commit is
// refused later, when it is submitted.
func GateRepairs(ctx context.Context, s *backend.Service) backend.CommitCheck {
	return func(commit []byte) error {
		fields := wire.Walk(commit)
		for fields.Next() {
			if fields.Number != commitOpsField {
				continue
			}
			if err := gateOperation(ctx, s, fields.Bytes); err != nil {
				return err
			}
		}
		return nil
	}
}

// gateOperation checks an encoded edri.v1.Op.
func gateOperation(ctx context.Context, s *backend.Service, op []byte) error {
	field := wire.Walk(op)
	if !field.Next() {
		return nil
	}
	switch field.Number {
	case ops.PauseRun:
		var m edriv1.PauseRun
		if proto.Unmarshal(field.Bytes, &m) == nil && !m.Paused {
			return checkResume(ctx, s, m.Id, m.Number)
		}
	case ops.RetryRun:
		var m edriv1.RetryRun
		if proto.Unmarshal(field.Bytes, &m) == nil {
			return checkResume(ctx, s, m.Id, m.Number)
		}
	case ops.ResetRun:
		var m edriv1.ResetRun
		if proto.Unmarshal(field.Bytes, &m) == nil {
			return ifControlled(ctx, s, m.Id, m.Number, func(uint64) error {
				return event.Errorf(event.CodeCheckFailed, "reset_run: the leader must check a reset first; call Workflows.Reset instead")
			})
		}
	}
	return nil
}

func checkResume(ctx context.Context, s *backend.Service, id string, number uint64) error {
	return ifControlled(ctx, s, id, number, func(number uint64) error {
		v := s.Config.Node.View()
		defer v.Close()
		return engine.CheckResume(v, id, number)
	})
}

// ifControlled calls check with the run's number. It does nothing if the operation will be refused anyway, because the
// run is unknown or the caller may not control it.
func ifControlled(ctx context.Context, s *backend.Service, id string, number uint64, check func(number uint64) error) error {
	number, _, err := runToRepair(ctx, s, id, number)
	switch event.CodeOf(err) {
	case "":
		return check(number)
	case event.CodeNotFound, event.CodeDenied, event.CodeInvalid:
		return nil
	}
	return err
}
