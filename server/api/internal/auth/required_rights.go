package auth

import (
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/core"
)

// Need is the part of a procedure's row that says how its caller is checked. It has either rights
// or why.
type Need struct {
	// Rights returns the rights that the caller must have before the handler runs. In a stream, the
	// request is the first message.
	Rights func(request proto.Message) []core.Right
	// Why says what protects a procedure that has no such rights.
	Why string
	// Changes is true if the procedure changes state. If the caller loses a right during the call,
	// or the leader's answer is lost, the caller must not be told that the change had no effect.
	Changes bool
	// Audit has no default, so that the author of each row decides.
	Audit Auditing
}

// Procedures whose rights are checked later.
var (
	ByCommit         = Need{Why: "the request becomes a commit, and the node checks its operations", Changes: true}
	Filtered         = Need{Why: "the handler leaves out what the caller may not read"}
	InHandler        = Need{Why: "the handler works out the rights and checks them"}
	ChangesInHandler = Need{Why: InHandler.Why, Changes: true}
)

// On needs a right to the object that the request names.
func On[M proto.Message](verb core.Verb, object core.Object, name func(M) string) Need {
	return Need{Changes: verb == core.Control, Rights: func(request proto.Message) []core.Right {
		return []core.Right{{Verb: verb, Object: object, Name: name(request.(M))}}
	}}
}

// Part needs a right to a part of the cluster, such as core.PartRetention.
func Part(verb core.Verb, name string) Need {
	return Need{Changes: verb == core.Control, Rights: func(proto.Message) []core.Right {
		return []core.Right{{Verb: verb, Object: core.Cluster, Name: name}}
	}}
}
