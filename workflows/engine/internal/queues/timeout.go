package queues

import (
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// When a worker adds a step to a queue, it may give the rest of the step's total timeout in timeout_ms. The queue then
// sets a timer, and refuses the step if it is still waiting when the timer fires. While an attempt runs, the worker
// enforces the timeout.

// limitClaim sets the timer for the total timeout of a step that enters a queue. It reads the timeout from the JSON
// data of the history event that queued the step.
func (p *Permits) limitClaim(c *queuerows.Claim, data []byte) {
	if p.tx.Feature() < feature.PermitTimeouts {
		return
	}
	if ms := min(jsonread.NumberOf(data, "timeout_ms"), math.MaxInt64/uint64(time.Millisecond)); ms > 0 {
		c.Limited, c.Pauses = true, string(jsonread.Member(data, "pauses").Raw) == "true"
		c.Timer = p.timers.Set(rows.Later(rows.Now(p.tx), int64(ms)*int64(time.Millisecond)), runtimers.Claim, c.Number, c.Seq)
	}
}

// ClaimTimerFired handles the total timeout of a step. If the step is still waiting in its queue, the queue refuses it.
func (p *Permits) ClaimTimerFired(r *rows.Run, number, seq uint64) error {
	c, err := p.claim(number, seq)
	if err != nil {
		return err
	}
	if c == nil || r == nil {
		return fmt.Errorf("%w: timer of a claim of run %d, which has ended", rows.ErrCorrupt, number)
	}
	c.Timer = nil
	p.putClaim(c)
	if c.State == queuerows.ClaimHolds {
		return nil
	}
	return p.refuseOverdue(r, c)
}

func (p *Permits) refuseOverdue(r *rows.Run, c *queuerows.Claim) error {
	var data jsonwrite.Object
	data.Number("seq", c.Seq).JSON("error", history.Failure(run.ErrorTimeout, "the step's total time is over in queue "+string(c.Queue)))
	if c.Pauses {
		data.JSON("blocks", []byte("true"))
	}
	rows.Deliver(p.tx, r, run.KindPermitRefused, data.Done())
	return p.DropPermit(r, c.Seq)
}
