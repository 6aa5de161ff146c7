// The TypeScript client of edri, for Node. docs/typescript.md is its manual. Begin with Client.

export { Client } from "./client.js";
export { EdriError, OutcomeUnknown, Problem, Reject, Retry, RunFailed } from "./errors.js";
export { ExactNumber } from "./json.js";
export type * from "./types.js";
