// Package push is a member of a subscription that posts each event to a URL, and commits the answer
// with the acknowledgement. Every node runs one for each subscription with such a target; docs/guides/delivery/push.md
// describes it for users.
//
// A member takes many deliveries at a time while the receiver is up. When the receiver is down, the
// member hands its deliveries back and leaves, so that a node which reaches the receiver gets them.
//
//	        no connection, 429, 503            backoff, Retry-After
//	up ───────────────────────────▶ waiting ───────────────────────▶ probing: one request
//	▲                                  ▲                               │  │
//	│                                  └──────── still down ───────────┘  │
//	└──────────────────────────────── any other outcome ──────────────────┘
//
// Invariants:
//
//   - An event that the receiver could not get is never charged with an attempt. That also holds
//     while the secret is missing or the maker lacks a right.
//   - An event that always gets 429 or 503 does not stop events of other keys: probes take turns (probe.go).
//   - No request leaves without the signature and the headers that its target names.
//   - The guard checks the address that is dialled, for each connection. Nothing resolves a name again
//     after the check. No redirect is followed. Only a proxy that the operator has set resolves names itself (proxy.go).
//   - Reasons and troubles name the receiver's host, never its path or query, which may be secret.
//
// Nothing here is replicated. A receiver may get an event twice, always with the same effect id; the
// cluster commits one answer.
//
// Each node probes a receiver by itself, because a missing secret or a broken route often affects only one node. A
// probe posts one of up to 64 deliveries at random, so 64 events that always get 503 stop all others. A new leader
// counts no attempt for the pending events of a push, because they are pending for a whole outage, and ten elections
// would make them dead letters. So if an answer kills its node each time, an operator must pause the push.
package push
