// Package spans is the interface between edri's work and a tracing library. Package traces puts OpenTelemetry behind it.
// Other packages import only this one, so a program without traces links no OpenTelemetry.
//
// # How a trace travels
//
// A [Context] goes with the work: in an event's attributes traceparent and tracestate, and in the fields of these
// names in the start and the advances of a run. [Carry] writes it into an encoded commit, and [Items] reads it there.
//
// # Invariants
//
//  1. Without a [Recorder], a place that could make a span costs one call of [On].
//  2. Apply never calls the Recorder, and neither does the replay of a run.
//  3. An invalid Context is ignored. An event or commit without room for a Context under the default limits stays as
//     it is. A node also heeds its own limits. A client does not know them, so a client's trace counts towards the sizes.
//  4. A span has names, ids, numbers and error codes. It has no data, stream, key, URL or error message.
//
// # Reasons
//
// A node that records spans adds the trace of a call's header to the call's events, unless they have their own. An
// instrumented HTTP client sets only the header, and handlers, pushes and links read only the event. Fingerprints
// ignore the trace.
//
// A span is exported only when it ends, but a run may wait for a month and move between workers. So a run has a span
// for each period in which one worker works on it. With one span for the whole run, every worker would have to derive
// that span's id, which a program's own tracer provider does not allow.
package spans
