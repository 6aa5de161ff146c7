package ui

import (
	"strconv"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

// LossCard is a recorded loss on the page of a subscription or link.
type LossCard struct {
	client.RecordedLoss
	Text, Dismiss string
}

// Losses returns the losses of a subscription or link. It ignores errors, because the page is of use without the list.
func (v *Visit) Losses(kind, name string) (cards []LossCard) {
	for l, err := range v.Client.Losses(v.Ctx, client.LossQuery{Kind: kind, Name: name, Consistency: client.AllowStale}) {
		if err == nil {
			dismiss := shell.Edri("losses dismiss", kind, name, strconv.FormatUint(l.Number, 10))
			cards = append(cards, LossCard{l, explain.RecordedLoss(l), dismiss.String()})
		}
	}
	return cards
}
