// The TypeScript client of edri, for Node. docs/typescript.md is its manual. Begin with Client.

export { Client } from "./client.js";
export type { OpenedTunnel, Tunnel, TunnelOptions } from "./caller.js";
export type * from "./context.js";
export type { AggregateEvent, DeciderOptions } from "./aggregate.js";
export { type Aggregate, type CommandOptions, type Decider, decider } from "./decider.js";
export { eventType, guardType, requestType, tunnelType } from "./definitions.js";
export type { EventType, RequestType, Schema, TunnelType, Visit } from "./definitions.js";
export type { Duration } from "./duration.js";
export { EdriError, Failure, OutcomeUnknown, Problem, Reject, Retry, RunFailed } from "./errors.js";
export { ExactNumber } from "./json.js";
export type { Arrived, Json } from "./arrived.js";
export type * from "./types.js";
export { type Asked, type Conversation, handler, type HandlerOptions, type ServedConversation, type Subscriber, type TunnelCommitOptions } from "./handler.js";
export { type KeyLimits, type Limits, type Queue, queue, type QueueState } from "./queues.js";
export type { Middleware, Work } from "./middleware.js";
export type { OutputOptions, OutputPart } from "./output.js";
export type { RepairPreview, ResetOptions, RetryOptions } from "./repairs.js";
export { parseRunEvent, type RunEvent, runEventTypes } from "./run-events.js";
export { TimeoutError } from "./thrown.js";
export type { Upload } from "./uploads.js";
export type { UpdateOptions, WorkflowOptions } from "./runs.js";
export { VERSION } from "./version.js";
export { work, type WorkOptions } from "./work.js";
export { step, workflow } from "./workflow.js";
export type { Attempt, RetryPolicy, Step, StepDefinition, StepOptions, Workflow, Write } from "./workflow.js";
