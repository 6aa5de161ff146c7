package simulator

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/workflows"
)

const workflowName = "shop"

// code is the one workflow of a worker. It interprets the flow that a run's memo names; no id depends on a memo.
type code struct {
	parts    map[string]*part // by label
	bank     *bank
	facts    *facts
	post     *post
	change   change
	finished []*part       // the calls that had their results when this code was deployed
	released bool          // the code has the program's edit
	crashed  chan struct{} // closed when the worker's process is gone
}

type runInput struct {
	Input, Round int
	After        string `json:",omitempty"` // the label of the restart that has begun the run
	SoFar        result `json:",omitzero"`  // at that restart
}

// result is the result of a run.
type result struct {
	Required   []string // the labels that the code takes for booked
	Refundable []string // those with a compensation
	Seen       []string // the outcomes of waits
	Mails      []mail   // that the code has taken
}

// execution is the state of one run's code.
type execution struct {
	*code
	result
	flow    *part
	input   runInput
	misread []*part // the waits that have got the approval of another part
}

func (c *code) define(retention time.Duration) *workflows.Function[runInput, result] {
	return workflows.Define(workflowName, 1, c.run, workflows.Options{
		Attributes:     map[string]workflows.AttributeType{"note": workflows.TypeString},
		RetentionAge:   retention,
		ExpectedErrors: []string{string(decline)},
	})
}

func (c *code) flowOf(memo []byte, in runInput) *part {
	return c.parts[strings.Trim(string(memo), `"`)].round(in.Round)
}

func (c *code) run(ctx workflows.Context, in runInput) (result, error) {
	x := &execution{code: c, flow: c.flowOf(workflows.Info(ctx).Memo, in), input: in, result: in.SoFar}
	updates := x.flow.first().find(update)
	for _, p := range updates {
		workflows.HandleUpdate(ctx, p.label, func(ctx workflows.Context, _ struct{}) (string, error) {
			c.facts.add(fact{kind: accepted, work: p})
			return x.step(ctx, p).Get(ctx)
		}, nil)
	}
	done := slices.IndexFunc(x.flow.parts, func(p *part) bool { return p.label == in.After })
	err := x.series(ctx, x.flow.parts[done+1:])
	if err == nil && len(updates) > 0 {
		err = workflows.DrainUpdates(ctx)
	}
	if err != nil {
		return result{}, err
	}
	slices.Sort(x.Required)
	slices.Sort(x.Seen)
	c.facts.add(fact{kind: succeeded, flow: x.flow, labels: slices.Clone(x.Required), mails: slices.Clone(x.Mails)})
	if slices.ContainsFunc(x.flow.parts, func(p *part) bool { return p.is(continued) }) {
		return result{}, workflows.ContinueAsNew(runInput{Input: in.Input, Round: in.Round + 1})
	}
	return x.result, nil
}

func (x *execution) series(ctx workflows.Context, parts []*part) error {
	for p := range x.inOrder(ctx, parts) {
		if err := x.do(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

func (x *execution) do(ctx workflows.Context, p *part) (err error) {
	switch p.kind {
	case charge, book, wire, lock, unawaited, request:
		return x.pay(ctx, p)
	case sleep, alarm, await, signal:
		return x.wait(ctx, p)
	case approval, signOff:
		return x.awaitApproval(ctx, p)
	case batch:
		return x.deliver(ctx, p)
	case restart:
		return workflows.ContinueAsNew(runInput{x.input.Input, x.input.Round, p.label, x.result})
	case branch:
		x.requireCalls(p)
		workflows.Go(ctx, func(ctx workflows.Context) (int, error) { return 0, x.series(ctx, p.parts) })
	case all, race:
		return x.together(ctx, p)
	case joinEnd, joinWait, joinCancel:
		return x.join(ctx, p)
	case child, detached:
		return x.child(ctx, p)
	case spawn:
		_, err = workflows.SpawnNamed(ctx, workflowName, runInput{Input: x.inputOf(ctx, p)}, workflows.StartOptions{Memo: p.label})
	case note:
		workflows.Upsert(ctx, map[string]any{"note": p.label})
	case fail, decline:
		return workflows.NewError(string(p.kind), "the order cannot be served", nil)
	case series:
		return x.series(ctx, p.parts)
	case timeout:
		limited, stop := workflows.WithTimeout(ctx, p.takes)
		defer stop()
		return x.series(limited, p.parts)
	case catch:
		for _, inner := range p.parts {
			if err = x.do(ctx, inner); err == nil {
				break
			}
		}
	}
	return err
}

// requireCalls requires the calls of a branch up to its first other part, since a run's success waits for them.
func (x *execution) requireCalls(branch *part) {
	for _, p := range branch.parts {
		if !p.is(charge, book, request) || branch.mayBeCanceled() {
			return
		}
		x.Required = append(x.Required, p.label)
		if p.fault == refused || p.fault == answerLost {
			return
		}
	}
}

func (x *execution) pay(ctx workflows.Context, p *part) (err error) {
	var got string
	switch {
	case x.change == change{skipStep, p}:
		return nil
	case p.is(unawaited):
		x.step(workflows.WithoutCancel(ctx), p)
	case p.is(request):
		ask := workflows.NewRequest[quote, string](x.nameOf(ctx, p, "quote"), workflows.RequestOptions{Timeout: time.Hour})
		got, err = ask.Do(ctx, quote{p.label, x.inputOf(ctx, p)})
	default:
		got, err = x.step(ctx, p).Get(ctx)
	}
	x.excuseFinishedCall(p, got)
	switch {
	case err != nil:
		return err
	case p.is(lock):
		return cmp.Or(x.series(ctx, p.parts), x.refund(workflows.WithoutCancel(ctx), p))
	case p.is(book):
		x.compensate(ctx, p)
	}
	x.Required = append(x.Required, p.label)
	return nil
}

func (x *execution) compensate(ctx workflows.Context, p *part) {
	x.Refundable = append(x.Refundable, p.label)
	x.facts.add(fact{kind: promised, flow: x.flow, work: p})
	workflows.Compensate(ctx, func(ctx workflows.Context) error { return x.refund(ctx, p) })
}

func (x *execution) wait(ctx workflows.Context, p *part) (err error) {
	var seen any
	switch p.kind {
	case sleep:
		return workflows.Sleep(ctx, p.takes)
	case alarm:
		err = workflows.Sleep(ctx, p.takes)
		seen = workflows.Now(ctx).UTC().Round(time.Hour)
	case signal:
		_, seen, err = workflows.Signals[struct{}](ctx, "go").ReceiveFor(ctx, p.takes)
	case await:
		limited, stop := workflows.WithTimeout(ctx, p.takes)
		defer stop()
		_, missed := workflows.NextEvent(limited, workflows.Match{Type: "paid"}).Get(limited)
		seen, err = missed == nil, ctx.Err()
	}
	x.Seen = append(x.Seen, fmt.Sprint(p.label, "=", seen))
	return err
}

func (x *execution) child(ctx workflows.Context, p *part) error {
	options := workflows.ChildOptions{OnClose: p.onClose, Reuse: p.reuse, Memo: p.label, Timeout: p.limit}
	started := workflows.StartChildNamed[result](ctx, workflowName, runInput{Input: x.inputOf(ctx, p)}, options)
	if p.is(detached) {
		return nil
	}
	got, err := started.Get(ctx)
	if err != nil && started.Ready() {
		x.facts.add(fact{kind: errorRead, flow: p})
	}
	x.Required = append(x.Required, got.Required...)
	x.Seen = append(x.Seen, got.Seen...)
	if p.adopts {
		for _, label := range got.Refundable {
			x.compensate(ctx, x.parts[label])
		}
	}
	return err
}

func (x *execution) together(ctx workflows.Context, p *part) error {
	var branches []workflows.Awaitable
	for inner := range x.inOrder(ctx, p.parts) {
		branches = append(branches, workflows.Go(ctx, func(ctx workflows.Context) (int, error) { return 0, x.do(ctx, inner) }))
	}
	if len(branches) == 0 {
		return nil
	}
	first, err := workflows.First(ctx, branches...)
	if err == nil && p.is(race) {
		err = workflows.All(ctx, branches[first])
	}
	if err != nil {
		return err
	}
	return workflows.All(ctx, branches...)
}

func (x *execution) join(ctx workflows.Context, p *part) error {
	shared, stop := workflows.WithCancel(ctx)
	var failure error
	open := len(p.parts)
	for _, inner := range p.parts {
		workflows.Go(shared, func(ctx workflows.Context) (int, error) {
			err := x.do(ctx, inner)
			failure = cmp.Or(failure, err)
			if err != nil && p.is(joinCancel) {
				stop()
			}
			open--
			return 0, nil
		})
	}
	err := workflows.Await(workflows.WithoutCancel(ctx), func() bool { return open == 0 || failure != nil && p.is(joinEnd) })
	return cmp.Or(failure, err)
}
