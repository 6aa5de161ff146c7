// Package foreign is the seam between the host of a worker in another language and the packages that
// work for it. It has the messages of docs/host-protocol.md that both sides read.
//
//	SDK ── socket ── internal/worker/host ──┬── Worker, Copy, Run ── workflows: replay, retries, timeouts
//	                                 └── Socket, Members ──── managers: the worker protocol
//
// Packages workflows and managers set the function variables when they are initialised. So the host
// reaches their inner parts, and they export nothing for it. A result of type any names its type in
// its comment: this package cannot import the two.
package foreign
