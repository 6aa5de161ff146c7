// The types of this folder that the package exports, beside those that types.ts exports.

export type { Blob, BlobData, BlobOptions } from "./blob.js";
export type { HandlerOptions } from "./handler-options.js";
export type { EraseOptions, OwnerCounts, OwnerErasure, OwnerOptions, OwnerReport, Unreached } from "./owner.js";
export type { KeyLimits, Limits, Queue } from "./queue.js";
export type { Schema } from "./schema.js";
export type { RetryPolicy, StepDefinition, StepOptions, StepOverrides } from "./step-options.js";
export type { WorkflowOptions } from "./workflow-options.js";
export type { Write } from "./write.js";
