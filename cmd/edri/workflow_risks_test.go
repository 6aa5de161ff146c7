package main

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestRepairsOfManyRunsSkipRisks(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorable(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	bank.deploy(r, "pay:ann", losesAnswerFor("ann"))
	r.says(6, "workflow start payroll --id p --wait")
	r.says(exitOK, "workflow dismiss p")
	r.says(1, `workflow retry --filter id="p"`, "is skipped: a person has dismissed", "skipped 1 for the risk decided")
	r.says(1, `workflow reset --filter id="p" --step pay`, "skipped 1 for the risk decided")
	r.says(4, "workflow retry p", "run: edri workflow retry p --accept decided")
	r.says(2, "workflow retry p --accept all", "is no risk")
	r.says(exitOK, "workflow retry p --accept decided", "goes on as")
	r.says(6, "workflow wait p")

	// The older runs of an id take turns, and keep their effect ids.
	r.says(6, "workflow start payroll --id p --wait")
	bank.deploy(r, "pay:ann", losesAnswerFor(""))
	r.says(exitOK, "workflow start payroll --id p --wait")
	r.says(1, "workflow retry-all payroll", "2 runs were skipped for the risk replaced", "--accept replaced")
	r.says(exitOK, "workflow retry-all payroll --accept replaced", "Retried 2 runs")
	r.says(exitOK, "workflow wait p")
	bank.has(t, "ann ann ann")
}

func TestARetryGivesAFailedStepItsResult(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorable(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	bank.deploy(r, "pay:ann", losesAnswerFor("ann"))
	r.says(6, "workflow start payroll --id p --wait")
	r.says(4, "workflow retry p --strict --result pya=1", "the result for pya belongs to no")
	r.says(exitOK, "workflow retry p --strict --result pay=1")
	r.says(exitOK, "workflow wait p") // the step would fail again
}

func TestAFilterWithACutoffLeavesOutLaterRuns(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorable(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	bank.deploy(r, "pay:ann", losesAnswerFor("ann"))
	r.says(6, "workflow start payroll --id p --wait")
	const retry = `workflow retry --filter status="failed"`
	_, cutoff, _ := strings.Cut(r.says(exitOK, retry+" --dry-run", "add --cutoff"), "add --cutoff ")
	r.says(6, "workflow start payroll --id q --wait")
	r.says(exitOK, retry+" --cutoff "+strings.Fields(cutoff)[0], "after the cut-off", "done with 1, skipped 1")
	r.says(2, "workflow retry q --cutoff 2026-05-04T14:30:00Z", "--cutoff needs --filter")
}

func TestTheCancelOfAPausedRunSaysThatItStaysPaused(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorable(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	bank.deploy(r, "pay:ann", losesAnswerFor(""))
	r.says(exitOK, "workflow start payroll --wait")
	bank.stop()
	r.says(exitOK, "workflow start payroll --id p")
	r.says(exitOK, "workflow pause p")
	r.says(exitOK, "workflow cancel p", "stays paused", "edri workflow resume p")
}

func TestRetryAllSaysWhyItLeavesARunThatTimedOut(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorable(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	bank.deploy(r, "pay:ann", losesAnswerFor(""))
	r.says(exitOK, "workflow start payroll --wait")
	bank.stop()
	r.says(6, "workflow start payroll --run-timeout 1s --wait")
	r.awaits(exitOK, "workflow retry-all payroll", "1 run has timed out")
}

func TestDismissAndRmNameUnreadSignalsAndEarlierRuns(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorable(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	bank.deploy(r, "pay:ann", losesAnswerFor("ann"))
	r.says(6, "workflow start payroll --id p --wait")
	r.says(6, "workflow start payroll --id p --signal bonus --wait")
	r.says(exitOK, "workflow dismiss p", "left 1 unread signal")
	r.says(exitOK, "workflow rm p", "left 1 unread signal", "the id now refers to the earlier run p/")
}
