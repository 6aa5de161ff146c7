package workflows

import (
	"encoding/json"

	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// Function is one version of a workflow's code: a Go function from In to Out. Both are
// kept as JSON.
type Function[In, Out any] struct{ def *machine.Definition }

// Options are the optional settings of a workflow. The zero Options are the defaults.
type Options = machine.Options

// Defined is a Function with any type parameters.
type Defined interface{ definition() *machine.Definition }

// Define defines one version of a workflow. Versions count from 1. One Runner can have several
// versions of a workflow. Each run stays with the version that it was started with.
//
// The workflow's code must be deterministic: with the same input, and the same results from this package, it makes the
// same calls to this package in the same order. All that varies (time, randomness, the order of maps, goroutines,
// anything outside) belongs in steps, or comes from this package: Now, Random, NewID, Go.
func Define[In, Out any](name string, version uint32, code func(Context, In) (Out, error), options ...Options) *Function[In, Out] {
	var with Options
	if len(options) > 0 {
		with = options[0]
	}
	return &Function[In, Out]{machine.NewDefinition(name, version, code, with)}
}

// DefineForeign defines a workflow whose code is in another language. It is for edri's own workflow host,
// to which the SDKs connect. Other programs use Define.
func DefineForeign(w foreign.Workflow, worker foreign.Worker) Defined {
	return &Function[json.RawMessage, json.RawMessage]{machine.NewForeignDefinition(w, worker)}
}

func (f *Function[In, Out]) definition() *machine.Definition { return f.def }

// Name returns the workflow's name.
func (f *Function[In, Out]) Name() string { return f.def.Name }

// Version returns the version that was passed to Define.
func (f *Function[In, Out]) Version() uint32 { return f.def.Version }

func definitions(list []Defined) []*machine.Definition {
	defs := make([]*machine.Definition, len(list))
	for i, d := range list {
		defs[i] = d.definition()
	}
	return defs
}
