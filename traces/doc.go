// Package traces makes a program record edri's spans with OpenTelemetry. docs/operate/traces.md is the guide to it.
//
// No other package for users imports OpenTelemetry, so a program links it only by importing this package.
// Call [Start] to export as the OTEL_ variables say:
//
//	stop := traces.Start("billing", slog.Default())
//	defer stop()
//
// A program that sets up OpenTelemetry itself calls [Use] instead. Either call affects all clients, managers,
// runners and gateways of the process.
//
// # Invariants
//
//  1. Start dials no address unless a variable asks for traces.
//  2. No work waits for the collector. Spans wait in one bounded queue, and are dropped if it is full.
//  3. Nothing here links gRPC's library. The exporter speaks both protocols with net/http and connect.
package traces
