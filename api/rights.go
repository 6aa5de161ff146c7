package api

import (
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/core"
)

// need is the part of a procedure's row that says how its caller is checked. It has either rights
// or why.
type need struct {
	// rights returns the rights that the caller must have before the handler runs. In a stream, the
	// request is the first message.
	rights func(request proto.Message) []core.Right
	// why says what protects a procedure that has no such rights.
	why string
	// changes is true if the procedure changes state. If the caller loses a right during the call,
	// or the leader's answer is lost, the caller must not be told that the change had no effect.
	changes bool
	// audit has no default, so that the author of each row decides.
	audit auditing
}

// Procedures whose rights are checked later.
var (
	byCommit         = need{why: "the request becomes a commit, and the node checks its operations", changes: true}
	filtered         = need{why: "the handler leaves out what the caller may not read"}
	inHandler        = need{why: "the handler works out the rights and checks them"}
	changesInHandler = need{why: inHandler.why, changes: true}
)

// on needs a right to the object that the request names.
func on[M proto.Message](verb core.Verb, object core.Object, name func(M) string) need {
	return need{changes: verb == core.Control, rights: func(request proto.Message) []core.Right {
		return []core.Right{{Verb: verb, Object: object, Name: name(request.(M))}}
	}}
}

// part needs a right to a part of the cluster, such as core.PartRetention.
func part(verb core.Verb, name string) need {
	return need{changes: verb == core.Control, rights: func(proto.Message) []core.Right {
		return []core.Right{{Verb: verb, Object: core.Cluster, Name: name}}
	}}
}
