package meetings

import (
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// fulfil is the workflow that a handler starts for each order. The run's id is the piece.
const fulfil = "fulfil"

// runs returns a row with a worker of fulfil.
func runs(name string, worker func(*site) (stop func())) row {
	r := deliveries(name)
	r.define = func(s *site) {
		s.subscribe(subscription(billing, ordered))
		check(s.Define(s.ctx, workflows.Definition{Name: fulfil, Version: 1}))
	}
	r.remove = func(s *site) {
		check(s.DeleteSubscription(s.ctx, billing))
		for run, err := range s.ListRuns(s.ctx, `status = "completed"`, client.ListOptions{}) {
			check(err)
			check(s.DeleteRun(s.ctx, run.RunID))
		}
	}
	r.program = func(s *site) {
		s.stops = append(s.stops, worker(s))
		s.handle(billing, ordered, func(_ context.Context, piece string) (e managers.Effects, _ error) {
			e.Start(fulfil, piece, piece)
			return e, nil
		})
	}
	r.retry = func(s *site, p *piece) { s.retryRun(p.name) }
	r.repeat = func(s *site, p *piece) { s.resetRun(p.name, workflows.Completed) }
	return r
}

func (s *site) awaitRun(id string, status workflows.Status) (run client.Run) {
	s.await("the end of run "+id, func() bool {
		var err error
		run, err = s.Client.Run(s.ctx, client.RunID{ID: id}, client.Linearizable)
		return err == nil && run.Status == status
	})
	return run
}

func (s *site) retryRun(id string) {
	run := s.awaitRun(id, workflows.Failed)
	s.bank.answerAll()
	must(s.RetryFailedRun(s.ctx, run.RunID, "", ""))
}

// resetRun resets a run to its beginning, once it has ended.
func (s *site) resetRun(id string, end workflows.Status) {
	run := s.awaitRun(id, end)
	to := client.Reset{Revision: run.History[0].From}
	if end == workflows.Canceled {
		to.Accept = workflows.RiskDecided
	}
	must(s.ResetRun(s.ctx, run.RunID, to))
}

// goWorker returns a worker of the workflows that code makes.
func goWorker(code func(*site) []workflows.Defined) func(*site) func() {
	return func(s *site) func() {
		runner, c := must(workflows.NewRunner(workflows.Config{Grace: grace, Logger: quiet}, code(s)...)), s.Client
		return s.background(func(ctx context.Context) error { return runner.Run(ctx, c) })
	}
}

// paying returns a workflow that pays. From version 1 of the program on, a fee comes first.
func (s *site) paying(name string, pay func(workflows.Context, string) (string, error), options ...workflows.Options) *workflows.Function[string, string] {
	b, version := s.bank, s.version
	reserve := workflows.NewStep("reserve", func(_ context.Context, piece string) (string, error) { return piece, nil })
	fee := workflows.NewStep("fee", func(ctx context.Context, piece string) (string, error) {
		return piece, b.book(ctx, workflows.EffectID(ctx), "fee of "+piece)
	})
	return workflows.Define(name, 1, func(ctx workflows.Context, piece string) (string, error) {
		_, err := reserve.Do(ctx, piece)
		if err == nil && version > 0 && workflows.Version(ctx, "fee", 0, 1) == 1 {
			_, err = fee.Do(ctx, piece)
		}
		if err != nil {
			return "", err
		}
		return pay(ctx, piece)
	}, options...)
}

// charge returns the step that books a piece.
func (w *world) charge(options ...workflows.StepOptions) workflows.Step[string, string] {
	return workflows.NewStep("charge", w.bookInStep, options...)
}

func (w *world) bookInStep(ctx context.Context, piece string) (string, error) {
	workflows.Effects(ctx).Emit(receipts, booked, piece)
	err := w.bank.book(ctx, workflows.EffectID(ctx), piece)
	if errors.Is(err, errNoAnswer) {
		err = workflows.Final(err)
	}
	return piece, err
}

func runsInGo() row {
	return runs("runs in Go", goWorker(func(s *site) []workflows.Defined { return []workflows.Defined{s.paying(fulfil, s.charge().Do)} }))
}

func scheduledRuns() row {
	r := runsInGo()
	r.name = "scheduled runs"
	r.order = func(s *site, p *piece) {
		s.schedule(p, client.ScheduleAction{Start: &workflows.Start{ID: p.name, Type: fulfil, Input: p.json()}})
	}
	r.retry = func(s *site, _ *piece) {
		s.await("a failed run", func() bool {
			for run, err := range s.ListRuns(s.ctx, `status = "failed"`, client.ListOptions{}) {
				check(err)
				if must(s.Client.Run(s.ctx, client.RunID{ID: run.ID}, client.Linearizable)).Number == run.Number {
					s.retryRun(run.ID)
					return true
				}
			}
			return false
		})
	}
	r.repeat = schedules().repeat
	return r
}

func children() row {
	return runs("children", goWorker(func(s *site) []workflows.Defined {
		child := s.paying("pay", s.charge().Do)
		return []workflows.Defined{child, s.paying(fulfil, func(ctx workflows.Context, piece string) (string, error) {
			return child.RunChild(ctx, piece)
		})}
	}))
}

// In bulkRetries the leader retries the parent of a failed child.
func bulkRetries() row {
	r := children()
	r.name = "bulk retries"
	r.retry = func(s *site, p *piece) {
		failed := s.awaitRun(p.name, workflows.Failed)
		s.bank.answerAll()
		must(s.StartBulkRepair(s.ctx, workflows.BulkRepair{Workflow: fulfil}, ""))
		s.await("the retry", func() bool { return must(s.Client.Run(s.ctx, failed.RunID, client.Linearizable)).Next != 0 })
	}
	return r
}

func spawnedRuns() row {
	r := runs("spawned runs", goWorker(func(s *site) []workflows.Defined {
		other := s.paying("pay", s.charge().Do)
		return []workflows.Defined{other, s.paying(fulfil, func(ctx workflows.Context, piece string) (string, error) {
			_, err := other.Spawn(ctx, piece, workflows.StartOptions{ID: "pay-" + piece})
			return piece, err
		})}
	}))
	r.retry = func(s *site, p *piece) { s.retryRun("pay-" + p.name) }
	return r
}

func requestsOfRuns() row {
	const cashier, pay = "cashier", "piece.pay"
	request := workflows.NewRequest[string, string](pay, workflows.RequestOptions{
		Stream: orders + "/payments", Timeout: time.Hour, Retry: workflows.Retry{Attempts: 3, Initial: 10 * time.Millisecond},
	})
	worker := goWorker(func(s *site) []workflows.Defined { return []workflows.Defined{s.paying(fulfil, request.Do)} })
	return runs("requests of runs", func(s *site) func() {
		must(s.EnsureSubscription(s.ctx, subscription(cashier, pay), managers.Start{Now: true}))
		s.handle(cashier, pay, s.billAndRespond)
		return worker(s)
	})
}

// In queues, both the runs and their charges wait for permits.
func queues() row {
	return runs("queues", goWorker(func(s *site) []workflows.Defined {
		one := workflows.Limits{AtOnce: 1}
		charge := s.charge(workflows.StepOptions{Queue: workflows.NewQueue("charges", one), ScheduleToClose: 365 * day})
		return []workflows.Defined{s.paying(fulfil, charge.Do, workflows.Options{Queue: workflows.NewQueue("runs", one)})}
	}))
}
