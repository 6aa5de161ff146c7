package simulator

import (
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/workflows"
)

var (
	errCrashed = errors.New("the worker has crashed")
	twice      = workflows.StepOptions{Retry: workflows.Retry{Attempts: 2, Jitter: workflows.NoJitter}}
)

func bankDown(label string) error {
	return workflows.NewError("down", "the bank does not answer", label)
}

// stepName is the same for all steps of a kind, except for those that a person must be able to name.
func (p *part) stepName() string {
	if p.is(wire) || p.hasOwnName {
		return p.label
	}
	return string(p.kind)
}

func (p *part) refundName() string { return "undo-" + p.stepName() }

// step starts the step of a part. Its result is the label, so the judge can see which work a history has finished.
func (x *execution) step(ctx workflows.Context, p *part) *workflows.Future[string] {
	options := twice
	if p.is(wire) {
		options.Retry.Attempts = 1
		options.StartToClose = 2 * p.takes
	}
	if p.pauses {
		options.Retry.Exhausted = workflows.Pause
	}
	name, input := x.change.apply(ctx, p, x.nameOf(ctx, p, p.stepName()), x.inputOf(ctx, p))
	misread := x.misread
	return workflows.NewStep(name, func(ctx context.Context, _ int) (string, error) {
		for _, approval := range misread {
			x.bank.report.breach(wrongApproval, approval, "%s is paid", p.label)
		}
		return p.label, x.callBank(ctx, p)
	}, options).Start(ctx, input)
}

// callBank books refundable work last, so that its step has succeeded if it is booked. It books other work first.
func (c *code) callBank(ctx context.Context, p *part) error {
	var outage fault
	if c.bank.isDown() {
		outage = p.fault
	}
	booking := call{id: workflows.EffectID(ctx), work: p}
	if p.is(wire) {
		booking.id = ""
	}
	if !p.is(book, lock) && outage != refused {
		c.bank.enter(booking)
	}
	if err := c.work(ctx, p.takes, p.onCancel); err != nil {
		return err
	}
	switch {
	case outage == answerLost && p.is(wire): // any other error would say that nothing has happened
		return c.work(ctx, 2*p.takes, stops)
	case outage == answerLost, outage == refused:
		return bankDown(p.label)
	case outage == slowAnswer:
		select {
		case <-c.bank.fixed:
		case <-c.crashed:
			return errCrashed
		}
	}
	if p.is(book, lock) {
		c.bank.enter(booking)
	}
	return nil
}

func (c *code) refund(ctx workflows.Context, p *part) error {
	_, err := workflows.NewStep(p.refundName(), func(ctx context.Context, _ int) (int, error) {
		if err := c.work(ctx, p.takes, stops); err != nil {
			return 0, err
		}
		if p.fault == refundFails && c.bank.isDown() {
			return 0, bankDown("")
		}
		c.bank.enter(call{id: workflows.EffectID(ctx), work: p, refund: true})
		return 0, nil
	}, twice).Do(ctx, p.input)
	return err
}

// work lets the time of a step pass.
func (c *code) work(ctx context.Context, takes time.Duration, onCancel reaction) error {
	if onCancel == ignores {
		ctx = context.WithoutCancel(ctx)
	}
	select {
	case <-time.After(takes):
		return nil
	case <-c.crashed:
		return errCrashed
	case <-ctx.Done():
	}
	if onCancel == hurries {
		return c.work(ctx, time.Millisecond, ignores)
	}
	return ctx.Err()
}
