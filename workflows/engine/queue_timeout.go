package engine

import (
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
)

// The record that asks for a permit may say in timeout_ms how much of the step's total time is left. The claim then
// has a timer, which refuses the permit if the step still waits. While an attempt runs, its worker keeps the time.

// limitClaim sets the timer of a new claim. data is that of its record.
func (p *permitTable) limitClaim(c *claim, data []byte) {
	if p.tx.Feature() < feature.PermitTimeouts {
		return
	}
	if ms := min(numberOf(data, "timeout_ms"), math.MaxInt64/uint64(time.Millisecond)); ms > 0 {
		c.limited, c.pauses = true, string(member(data, "pauses").raw) == "true"
		c.timer = p.timers.setTimer(later(entryTime(p.tx), int64(ms)*int64(time.Millisecond)), timerClaim, c.number, c.seq)
	}
}

func (c *claim) isOverdue() bool { return c.limited && len(c.timer) == 0 }

func (p *permitTable) claimTimerFired(r *run, number, seq uint64) error {
	c, err := p.claim(number, seq)
	if err != nil {
		return err
	}
	if c == nil || r == nil {
		return fmt.Errorf("%w: timer of a claim of run %d, which has ended", errRow, number)
	}
	c.timer = nil
	p.putClaim(c)
	if c.state == claimHolds {
		return nil
	}
	return p.refuseOverdue(r, c)
}

func (p *permitTable) refuseOverdue(r *run, c *claim) error {
	var data jsonwrite.Object
	data.Number("seq", c.seq).JSON("error", failure(workflows.ErrorTimeout, "the step's total time is over in queue "+string(c.queue)))
	if c.pauses {
		data.JSON("blocks", []byte("true"))
	}
	deliver(p.tx, r, workflows.KindPermitRefused, data.Done())
	return p.dropPermit(r, c.seq)
}
