package queues

import (
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// The record that asks for a permit may say in timeout_ms how much of the step's total time is left. The claim then
// has a timer, which refuses the permit if the step still waits. While an attempt runs, its worker keeps the time.

// limitClaim sets the timer of a new claim. data is that of its record.
func (p *Permits) limitClaim(c *queuerows.Claim, data []byte) {
	if p.tx.Feature() < feature.PermitTimeouts {
		return
	}
	if ms := min(jsonread.NumberOf(data, "timeout_ms"), math.MaxInt64/uint64(time.Millisecond)); ms > 0 {
		c.Limited, c.Pauses = true, string(jsonread.Member(data, "pauses").Raw) == "true"
		c.Timer = p.timers.Set(rows.Later(rows.Now(p.tx), int64(ms)*int64(time.Millisecond)), runtimers.Claim, c.Number, c.Seq)
	}
}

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
	data.Number("seq", c.Seq).JSON("error", history.Failure(workflows.ErrorTimeout, "the step's total time is over in queue "+string(c.Queue)))
	if c.Pauses {
		data.JSON("blocks", []byte("true"))
	}
	rows.Deliver(p.tx, r, workflows.KindPermitRefused, data.Done())
	return p.DropPermit(r, c.Seq)
}
