package main

import (
	"context"
	"fmt"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestAFailureGroupShowsItsRareText(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorable(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	errs := make(chan error, 1)
	bank.deploy(r, "pay:ann", func(context.Context, string) error { return workflows.Final(<-errs) })
	for i, status := range []int{402, 402, 402, 402, 503, 402} {
		errs <- fmt.Errorf("order %d met %d", i, status)
		r.says(6, "workflow start payroll --wait")
	}
	r.says(exitOK, "workflow failures", "6  failed", "order 5 met 402", "also: order 4 met 503")
	r.says(exitOK, "workflow failures -o jsonl", `"other_errors":["error: order 4 met 503",`)
}
