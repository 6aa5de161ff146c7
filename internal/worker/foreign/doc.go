// Package foreign is the seam between the host of a worker in another language and the packages that
// work for it. It has the messages of docs/internals/host-protocol.md that both sides read.
//
//	SDK ── socket ── host ──┬── Worker, Copy, Run ── workflows: replay, retries, timeouts
//	                        └── Socket, Members ──── managers: the worker protocol
//
// The host passes a Worker to workflows.DefineForeign, and a Socket to managers.JoinForeign.
//
// These two functions, managers.DecodeForeignEffects and managers.Settlement.InNode are public, but have internal
// types. Function variables would hide the names, but the compiler could not check the calls.
// TestPackagesMeetThroughTypedCalls keeps the list from growing.
package foreign
