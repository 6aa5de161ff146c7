package driver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
)

const statusPaused = "paused"

// judge compares what the run has left with the scenario. faulty says that a message was lost.
func (p *play) judge(ctx context.Context, faulty bool) error {
	ctx, cancel := context.WithTimeout(ctx, p.cfg.Patience)
	defer cancel()
	history, err := p.history(ctx, p.first)
	if err != nil {
		return err
	}
	got, err := p.observe(ctx, history)
	if err != nil {
		return err
	}
	if err = p.compareRun(got, kindsOf(history), faulty); err == nil {
		err = cmp.Or(p.checkRules(ctx), p.checkAttempts(ctx))
	}
	if err != nil {
		return fmt.Errorf("%w\nthe history: %s", err, strings.Join(kindsOf(history), ", "))
	}
	return nil
}

// checkRules fails unless the run has had the rules that the suite tests.
func (p *play) checkRules(ctx context.Context) error {
	r, err := p.client.Run(ctx, p.first, client.Linearizable)
	if err != nil {
		return err
	}
	return compare("the run's version of the defaults", r.Defaults, replayrules.DefaultsOf(p.cfg.Rules))
}

func (p *play) compareRun(got outcome, kinds []string, faulty bool) error {
	// A step that runs at most once is found lost by a replay too, without worker.lost.
	lost := faulty && (slices.Contains(kinds, workflows.KindWorkerLost) || slices.Contains(kinds, workflows.KindStepFailed+" once"))
	if lost && slices.ContainsFunc(p.Lost, func(o outcome) bool { return p.compareOutcome(got, o) == nil }) {
		return nil
	}
	if err := p.compareOutcome(got, p.outcome); err != nil {
		return err
	}
	isAttempt := func(kind string) bool { return strings.HasPrefix(kind, "step.") }
	if p.AnyHistory || lost && slices.ContainsFunc(p.History, isAttempt) {
		return nil
	}
	if lost {
		kinds = slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return kind == workflows.KindWorkerLost })
	}
	return compare("the history", kinds, p.History)
}

func (p *play) compareOutcome(got, want outcome) error {
	want.Status = cmp.Or(want.Status, string(workflows.Completed))
	if want.Pause != "" && strings.Contains(got.Pause, want.Pause) {
		got.Pause = want.Pause
	}
	if p.Unordered {
		byText := func(a, b any) int { return cmp.Compare(show(a), show(b)) }
		got.Ledger, want.Ledger = slices.SortedFunc(slices.Values(got.Ledger), byText), slices.SortedFunc(slices.Values(want.Ledger), byText)
	}
	return compare("the outcome", got, want)
}

func compare(what string, got, want any) error {
	if show(got) == show(want) {
		return nil
	}
	return fmt.Errorf("%s is\n  %.1000s\nand should be\n  %.1000s", what, show(got), show(want))
}

// observe reads the outcome of the latest run with the play's id.
func (p *play) observe(ctx context.Context, history []event.Recorded) (o outcome, err error) {
	r, err := p.client.Run(ctx, client.RunID{ID: p.id}, client.Linearizable)
	if err != nil {
		return o, err
	}
	o = outcome{Status: string(r.Status), Result: valueOf(r.Result), Inputs: countInputs(history)}
	if r.Status == workflows.Failed && r.Err != nil {
		o.Error = &failure{r.Err.Type, r.Err.Message, valueOf(r.Err.Details)}
	}
	if r.Paused {
		o.Status, o.Pause = statusPaused, string(history[len(history)-1].Data)
	}
	for e, err := range p.client.Read(ctx, client.Query{Stream: "ledger/" + p.id, Type: "conform.recorded"}) {
		if err != nil {
			return o, err
		}
		o.Ledger = append(o.Ledger, valueOf(e.Data))
	}
	key, err := p.client.ReadKey(ctx, bucket, p.id)
	if event.CodeOf(err) == event.CodeNotFound {
		return o, nil
	}
	o.Key = valueOf(key.Value)
	return o, err
}

func (p *play) history(ctx context.Context, run client.RunID) (history []event.Recorded, err error) {
	r, err := p.client.Run(ctx, run, client.Linearizable)
	if err != nil {
		return nil, err
	}
	for e, err := range p.client.History(ctx, r.ID, r.History) {
		if err != nil {
			return nil, err
		}
		history = append(history, e)
	}
	return history, nil
}

// kindsOf returns a history as scenarios write it.
func kindsOf(history []event.Recorded) (kinds []string) {
	for _, e := range history {
		switch kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix); kind {
		case workflows.KindStarted, workflows.KindCalled, workflows.KindIDsRecorded, workflows.KindStepHeartbeat:
		default:
			var data struct{ Name, Change string }
			_ = json.Unmarshal(e.Data, &data) // without a name, the kind stands alone
			if strings.HasPrefix(data.Change, "edri.") {
				continue // each SDK marks its own changes
			}
			kinds = append(kinds, strings.TrimSpace(kind+" "+data.Name))
		}
	}
	return kinds
}

// record saves the history of the first run, as `edri workflow history -o jsonl` writes it.
func (p *play) record(ctx context.Context) error {
	history, err := p.history(ctx, p.first)
	if err != nil {
		return err
	}
	var lines []byte
	for _, e := range history {
		lines = append(e.AppendJSON(lines), '\n')
	}
	return errors.Join(os.MkdirAll(p.cfg.Record, 0o755), os.WriteFile(filepath.Join(p.cfg.Record, p.Name+".jsonl"), lines, 0o644))
}
