// Package collector receives spans by OTLP, for tests and benchmarks. It listens on 127.0.0.1, speaks
// http/protobuf and grpc, and decodes with OpenTelemetry's own protocol packages.
package collector
