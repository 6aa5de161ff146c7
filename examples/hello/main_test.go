package main

import (
	"testing"

	"github.com/edri-io/edri/workflows/workflowstest"
)

var declared = workflowstest.Config{Defaults: "0.7"}

func TestHello(t *testing.T) {
	got, err := workflowstest.ExecuteWith(t, declared, Hello, "all")
	if got != "hello, all" || err != nil {
		t.Error(got, err)
	}
}
