package main

import (
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestOneAnswerLetsAllRunsOfADeployContinue(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorable(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	bank.deploy(r, "pay:ann pay:bob", losesAnswerFor("bob"))
	for _, id := range []string{"p", "q", "r"} {
		r.says(exitOK, "workflow start payroll --id "+id)
		r.awaits(exitOK, "workflow show "+id, "run only the failed steps again")
	}
	const mended = "workflow check -- payroll pay:ann pay:Bob"
	r.says(1, mended, `the unfinished step 2 "pay"`, "edri workflow answer payroll --same-work pay", "and 2 other runs", "3 runs cannot continue")

	bank.deploy(r, "pay:ann pay:Bob", losesAnswerFor(""))
	r.awaits(4, "workflow retry p --dry-run", "run p would be paused", "edri workflow answer payroll --same-work pay")
	r.says(exitOK, "workflow retry-all payroll --dry-run", "3 runs would be skipped", "edri workflow answer payroll --same-work pay")
	r.says(1, "workflow retry-all payroll", "Retried 0 of 3 runs", "edri workflow answer payroll --same-work pay")
	bank.stop()
	r.awaits(4, "workflow retry p --strict", "no worker has replayed run p")
	r.says(exitOK, "workflow retry p", "unchecked")
	r.says(exitOK, "workflow retry q")
	bank.deploy(r, "pay:ann pay:Bob", losesAnswerFor(""))
	r.awaits(exitOK, "workflow show p", "edri workflow answer payroll --same-work pay", "edri workflow answer payroll --other-work pay")
	r.awaits(exitOK, "workflow show q", "edri workflow answer payroll --same-work pay")
	r.says(1, "workflow check -- payroll pay:ann", "edri workflow answer payroll --other-work pay")
	r.says(exitOK, "workflow retry p --same-work pay", "1 paused run tries again")
	r.says(exitOK, "workflow wait p")
	r.says(exitOK, "workflow wait q")
	r.says(exitOK, "workflow show q", "the same work in step 2")

	r.says(exitOK, mended, "1 run relies on an answer")
	r.says(exitOK, "workflow answer payroll", "pay", "same")
	r.says(exitOK, "workflow answer payroll --withdraw pay")
	r.says(1, mended, "1 run cannot continue")

	bank.deploy(r, "pay:ann pay:cy", losesAnswerFor(""))
	r.says(exitOK, "workflow answer payroll --other-work pay", "other")
	r.says(exitOK, "workflow retry r")
	r.says(exitOK, "workflow wait r")
	bank.has(t, "ann ann ann bob bob bob cy")
}

func TestWrongAnswersAreRefused(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorable(t), payrollBank{stop: func() {}}
	r.says(3, "workflow answer payroll --same-work pay", "payroll")
	bank.deploy(r, "", nil)
	r.says(1, "workflow answer payroll --same-work pay --other-work pay", "two answers")
	r.says(2, "workflow answer payroll --same-work pay --deploy-within 0s", "--deploy-within")
}
