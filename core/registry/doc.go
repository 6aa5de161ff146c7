// Package registry is the replicated state machine of event types.
//
//	types file ──Plan──▶ changes ──Apply──▶ rows ──note──▶ memory of each node ──▶ core.EventRules
//	                        │
//	      the last events of each type are tried
//
// A set of types comes from one file, and is replaced as a whole. The node where a file enters reads,
// compiles and compares it. Apply looks at numbers and names alone, so that it does not depend on the
// library of schemas. Each change raises the registry's number. A plan counts only for the number for
// which it was made.
//
// Each change also begins an edition of the types: a commit that was checked by an earlier one is not
// executed but checked again (core/seal.go). So no commit brings in an event that a type
// refuses behind the change that brought the type. Schedules and delayed events are checked when they
// are made: those from before append their events all the same.
//
// Each node has the types in memory, and compiles one when its first event comes. That memory never
// changes; a change replaces it.
//
// # Rows
//
//	key         row
//	'n'         uvarint number of the last change | uvarint number of types
//	's' set     1 | its closed prefixes, each with its length
//	't' type    1 | set with its length | uvarint number of the change that brought it | type
//
// The type is as package schema/check encodes it.
//
// # History
//
// Each change is an event in the stream event.TypesStream, with the types as they are then.
//
// # Refusals
//
// The node that receives a commit checks its events, but only seals the refusals into the commit. Apply looks for
// duplicates first, and refuses only new events. Otherwise a client that repeats a commit from before the type's
// registration would be told that the commit has failed. Events carry no version of their type, because other bytes
// would make a repeat another event.
package registry
