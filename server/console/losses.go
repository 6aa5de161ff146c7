package console

import (
	"strconv"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

// lossCard is a recorded loss on the page of a subscription or link.
type lossCard struct {
	client.RecordedLoss
	Text, Dismiss string
}

// losses returns the losses of a subscription or link. It ignores errors, because the page is of use without the list.
func (v *visit) losses(kind, name string) (cards []lossCard) {
	for l, err := range v.client.Losses(v.ctx, client.LossQuery{Kind: kind, Name: name, Consistency: client.AllowStale}) {
		if err == nil {
			dismiss := shell.Edri("losses dismiss", kind, name, strconv.FormatUint(l.Number, 10))
			cards = append(cards, lossCard{l, explain.RecordedLoss(l), dismiss.String()})
		}
	}
	return cards
}
