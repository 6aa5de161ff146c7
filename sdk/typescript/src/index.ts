// The TypeScript client of edri, for Node. docs/typescript/ is its manual. Begin with Client.

export { Client } from "./client.js";
export type { OpenedTunnel, Tunnel, TunnelOptions } from "./tunnels/caller-end.js";
export type * from "./workflows/context.js";
export type { AggregateEvent, DeciderOptions } from "./aggregates/aggregate.js";
export { type Aggregate, type CommandOptions, type Decider, decider } from "./aggregates/decider.js";
export { eventType, guardType, requestType, tunnelType } from "./operations/event-types.js";
export type { EventType, RequestType, Schema, TunnelType, Visit } from "./operations/event-types.js";
export type { Duration } from "./values/duration.js";
export { EdriError, Failure, OutcomeUnknown, Problem, Reject, Retry, RunFailed } from "./errors.js";
export { ExactNumber } from "./values/exact-json.js";
export type { Arrived, Json } from "./values/decoded-types.js";
export type * from "./types.js";
export { type Asked, type Conversation, handler, type HandlerOptions, type ServedConversation, type Subscriber, type TunnelCommitOptions } from "./handlers/definitions.js";
export { type KeyLimits, type Limits, type Queue, queue, type QueueState } from "./client/queues.js";
export type { Middleware, Work } from "./deliveries/middleware.js";
export type { OutputOptions, OutputPart } from "./client/output.js";
export type { RepairPreview, ResetOptions, RetryOptions } from "./client/repairs.js";
export { parseRunEvent, type RunEvent, runEventTypes } from "./workflows/run-events.js";
export { TimeoutError } from "./workflows/declared-errors.js";
export type { Upload } from "./deliveries/uploads.js";
export type { QueryOptions, UpdateOptions, WorkflowOptions } from "./client/runs.js";
export { VERSION } from "./version.js";
export { work, type WorkOptions } from "./worker/work.js";
export { step, workflow } from "./workflows/definitions.js";
export type { Attempt, RetryPolicy, Step, StepDefinition, StepOptions, StepOverrides, Workflow, Write } from "./workflows/definitions.js";
