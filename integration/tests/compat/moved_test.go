package compat_test

import "fmt"

// The private modules that the released tests import, and their places today.
var (
	movedPython = map[string]string{
		"_attempts":      "steps.attempts",
		"_caller":        "tunnels.caller_end",
		"_changes":       "values.round_trip",
		"_copies":        "workflows.copies",
		"_corrections":   "defaults.corrections",
		"_digest":        "operations.idempotency",
		"_digits":        "values.float_digits",
		"_distance":      "connection.distance",
		"_effects":       "deliveries.effects",
		"_failure":       "operations.failures",
		"_guard":         "workflows.guard",
		"_handlers":      "handlers.definitions",
		"_ids":           "deliveries.effect_ids",
		"_input_digest":  "values.input_digest",
		"_inputs":        "workflows.large_inputs",
		"_io":            "connection.io",
		"_json":          "values.encode",
		"_link":          "host.link",
		"_losses":        "values.loss_warnings",
		"_members":       "handlers.members",
		"_mismatch":      "defaults.refusals",
		"_output_parts":  "client.output_parts",
		"_output_writer": "steps.output_writer",
		"_parts":         "host.parts",
		"_plain":         "values.to_plain",
		"_raised":        "workflows.declared_errors",
		"_rules":         "checks.rules",
		"_runners":       "deliveries.runners",
		"_typed":         "values.from_plain",
		"_websocket":     "host.websocket",
		"_writes":        "host.effects",
	}
	movedTypeScript = map[string]string{
		"calls":         "workflows/calls",
		"copies":        "workflows/copies",
		"copy":          "workflows/copy",
		"deliveries":    "handlers/members",
		"digests":       "values/input-digest",
		"distance":      "connection/distance",
		"effects":       "deliveries/effects",
		"guards":        "runtime/guards",
		"inputs":        "host/kept-inputs",
		"json":          "values/exact-json",
		"link":          "host/link",
		"middleware":    "deliveries/middleware",
		"output-writer": "steps/output-writer",
		"random":        "workflows/random",
		"websocket":     "host/websocket",
		"writes":        "host/effects",
	}
)

// movedGoAliases has, by package, the short names for the protocol's public types that the released tests use.
var movedGoAliases = map[string]string{"client": `package client

import (
	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
)

type (
	memberFrame = wire.Frame[edriv1.DeliverRequest]
	deliveriesFrame = wire.Frame[edriv1.DeliverResponse]
	sendFrame = wire.Frame[edriv1.SendRequest]
	outcomeFrame = wire.Frame[edriv1.RequestOutcome]
)
`}

// forwardingModules returns files that lead from the released names of private modules to today's modules.
func forwardingModules() map[string]string {
	files := map[string]string{}
	for old, today := range movedPython {
		files["sdk/python/edri/"+old+".py"] = fmt.Sprintf("import sys, edri._internal.%s as today\nsys.modules[__name__] = today\n", today)
	}
	for old, today := range movedTypeScript {
		files["sdk/typescript/src/"+old+".ts"] = fmt.Sprintf("export * from './%s.js';\n", today)
	}
	return files
}
