package workflowstest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// Start starts a run and returns its number. A start without an ID gets one made of its type and
// number, like "fulfil-7".
func (c *Cluster) Start(s workflows.Start) (number uint64, err error) {
	run, _, err := c.StartRun(context.Background(), s)
	return run.Number, err
}

// named returns s with a default run ID, if s has no ID.
func (c *Cluster) named(s workflows.Start) workflows.Start {
	if s.ID == "" {
		c.mu.Lock()
		defer c.mu.Unlock()
		v := c.state.View()
		defer v.Close()
		c.lastID = max(c.lastID, v.Incarnation) + 1
		s.ID = ids.DefaultRunID(s.Cause, fmt.Sprintf("%s-%d", s.Type, c.lastID))
	}
	return s
}

// StartScheduled starts a run as a schedule would for the given time. The code finds that time in [workflows.RunInfo].
func (c *Cluster) StartScheduled(s workflows.Start, at time.Time) (number uint64, err error) {
	if at.IsZero() {
		return c.Start(s)
	}
	s = c.named(s)
	m, err := runwire.StartMessage(s)
	if err != nil {
		return 0, err
	}
	start, err := proto.Marshal(m)
	if err != nil {
		return 0, event.Errorf(event.CodeInvalid, "encode the start: %v", err) // a string is not UTF-8
	}
	body := binary.BigEndian.AppendUint64(nil, uint64(at.UnixNano()))
	if _, err = c.commit(context.Background(), wire.AppendOp(nil, startScheduled, append(body, start...), nil)); err != nil {
		return 0, err
	}
	v := c.state.View()
	defer v.Close()
	r, err := engine.RunOf(v, s.ID, 0)
	return r.Number, err
}

// startScheduled is an operation that only this test cluster has. The stored layout is: the scheduled time
// in 8 bytes, followed by an edri.v1.StartRun.
const startScheduled = ops.MachineLast

type scheduledStart struct {
	at    int64
	start []byte
}

// starter returns a state machine that starts runs as a schedule does.
func starter(runs *engine.Engine) core.StateMachine {
	decode := func(b []byte) (s scheduledStart, err error) {
		if len(b) < 8 {
			return s, errors.New("a scheduled start without its time")
		}
		return scheduledStart{int64(binary.BigEndian.Uint64(b)), b[8:]}, nil
	}
	check := func(s scheduledStart) error { return runs.CheckStart(s.start) }
	apply := func(tx *core.Tx, s scheduledStart) ([]byte, error) {
		_, _, err := runs.StartIn(tx, s.start, "", s.at)
		return nil, err
	}
	return core.StateMachine{Name: "starter", Ops: []core.Row{core.Op(startScheduled, "start_scheduled", decode, check, apply)}}
}
