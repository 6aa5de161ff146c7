// The TypeScript client of edri, for Node. docs/typescript/ is its manual. Begin with Client.

export { Client } from "./client.js";
export type { OpenedTunnel, Tunnel, TunnelOptions } from "./tunnels/caller-end.js";
export type * from "./workflows/context.js";
export type { AggregateEvent, DeciderOptions } from "./aggregates/aggregate.js";
export { type Aggregate, type CommandOptions, type Decider, decider } from "./aggregates/decider.js";
export { eventType, type EventType, guardType, requestType, type RequestType, tunnelType, type TunnelType, type Visit } from "./operations/event-types.js";
export type { Duration } from "./values/duration.js";
export { EdriError, Failure, OutcomeUnknown, Problem, Reject, Retry, RunFailed } from "./errors.js";
export { ExactNumber } from "./values/exact-json.js";
export type { Arrived, Json } from "./values/decoded-types.js";
export type * from "./types.js";
export type * from "./types/public.js";
export { type Asked, handler, type Subscriber } from "./handlers/definitions.js";
export type { Conversation, ServedConversation, TunnelCommitOptions } from "./tunnels/conversation.js";
export { queue, type QueueState } from "./client/queues.js";
export type { Middleware, Work } from "./deliveries/middleware.js";
export type { OutputOptions, OutputPart } from "./client/output.js";
export type { RepairPreview, ResetOptions, RetryOptions } from "./client/repairs.js";
export { parseRunEvent, type RunEvent, runEventTypes } from "./workflows/run-events.js";
export { TimeoutError } from "./workflows/declared-errors.js";
export type { Upload } from "./deliveries/uploads.js";
export type { QueryOptions, UpdateOptions } from "./client/runs.js";
export { VERSION } from "./version.js";
export { work } from "./worker/work.js";
export type { WorkOptions } from "./worker/options.js";
export { type Attempt, step, type Step } from "./workflows/step-definitions.js";
export { workflow, type Workflow } from "./workflows/definitions.js";
