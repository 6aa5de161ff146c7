package main

import (
	"testing"

	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestHello(t *testing.T) {
	got, err := workflowstest.Execute(t, Hello, "all")
	if got != "hello, all" || err != nil {
		t.Error(got, err)
	}
}
