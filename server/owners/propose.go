package owners

import (
	"context"
	"encoding/json"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// Proposer commits an operation and waits for its result; see consensus.Node.
type Proposer interface {
	Propose(ctx context.Context, op uint32, body []byte) error
}

// Start commits the result of Plan. The error is revision_conflict if the owner's erasure has changed since then.
func (e *Erasure) Start(ctx context.Context, p Proposer) error {
	return e.saveAudited(ctx, p, TypeErasing, map[string]string{"owner": e.Owner})
}

func (e *Erasure) save(ctx context.Context, p Proposer) error { return e.saveAudited(ctx, p, "", nil) }

func (e *Erasure) saveAudited(ctx context.Context, p Proposer, typ string, data any) (err error) {
	o := saveOp{owner: e.Owner, revision: e.revision, done: e.Phase == PhaseDone, auditType: typ}
	if o.erasure, err = json.Marshal(e); err != nil {
		return err
	}
	if typ != "" {
		if o.auditData, err = json.Marshal(data); err != nil {
			return err
		}
	}
	if err := p.Propose(ctx, ops.SaveOwnerErasure, o.encode()); err != nil {
		return err
	}
	e.revision++
	return nil
}

// finish writes the receipt. It changes only a copy, so that a failure leaves the erasure open.
func (e Erasure) finish(ctx context.Context, p Proposer, now int64, unreached []Unreached) error {
	e.Phase, e.Finished, e.Unreached, e.Blocked = PhaseDone, now, unreached, ""
	e.Scope = Scope{Owner: e.Owner}
	return e.saveAudited(ctx, p, typeErased, struct {
		Owner     string         `json:"owner"`
		Counts    Counts         `json:"counts"`
		Position  event.Position `json:"position,string"`
		Unreached []Unreached    `json:"unreached"`
	}{e.Owner, e.Counts, e.Position, unreached})
}
