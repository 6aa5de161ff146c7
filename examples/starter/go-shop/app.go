package main

import (
	"context"
	"time"

	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/workflows"
)

type Order struct {
	ID    string `json:"id"`
	Total int    `json:"total"`
}

type Shipment struct {
	Order string `json:"order"`
	Total int    `json:"total"`
}

type Invoice struct {
	Order string `json:"order"`
	Total int    `json:"total"`
}

const (
	orderCharged  = schema.Notification[Order]("order.charged")
	orderRefunded = schema.Notification[Order]("order.refunded")
	orderShipped  = schema.Notification[Shipment]("order.shipped")
	invoiceMade   = schema.Notification[Invoice]("invoice.made")
)

// A step may run again after a crash, but the events that it emits are stored exactly once.
var charge = workflows.NewStep("charge", func(ctx context.Context, order Order) (struct{}, error) {
	// Call your bank here, with workflows.EffectID(ctx) as the idempotency key.
	managers.EmitEvent(workflows.Effects(ctx), "order/"+order.ID, orderCharged, order)
	return struct{}{}, nil
}, workflows.StepOptions{StartToClose: 10 * time.Second, Retry: workflows.Retry{Attempts: 5}})

var refund = workflows.NewStep("refund", func(ctx context.Context, order Order) (struct{}, error) {
	// The charge may have had no effect. Look for it at your bank here, and return if there is none.
	managers.EmitEvent(workflows.Effects(ctx), "order/"+order.ID, orderRefunded, order)
	return struct{}{}, nil
})

var ship = workflows.NewStep("ship", func(ctx context.Context, order Order) (struct{}, error) {
	managers.EmitEvent(workflows.Effects(ctx), "order/"+order.ID, orderShipped, Shipment{Order: order.ID, Total: order.Total})
	return struct{}{}, nil
})

var approved = workflows.NewSignal[string]("approved")

// A workflow continues where it left off after a crash. Its side effects belong in steps.
var fulfil = workflows.Define("fulfil", 1, func(ctx workflows.Context, order Order) (string, error) {
	workflows.Compensate(ctx, func(ctx workflows.Context) error { // if the run fails or is canceled, even during the charge
		_, err := refund.Do(ctx, order)
		return err
	})
	if _, err := charge.Do(ctx, order); err != nil {
		return "", err
	}
	approver, ok, err := approved.ReceiveFor(ctx, 48*time.Hour)
	if err != nil {
		return "", err
	}
	if !ok {
		return "", workflows.NewError("expired", "nobody approved the order", nil)
	}
	if _, err := ship.Do(ctx, order); err != nil {
		return "", err
	}
	return "shipped, approved by " + approver, nil
})

// makeInvoice is a handler. Its effects are committed together with the acknowledgement of its event.
func makeInvoice(_ context.Context, shipped Shipment) (effects managers.Effects, err error) {
	managers.EmitEvent(&effects, "invoices", invoiceMade, Invoice(shipped))
	return effects, nil
}
