package client

import (
	"context"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
)

// A node may be newer than its client, and have more settings. A call that replaces the settings of a
// subscription, bucket or schedule reads them first, and sends the unknown ones back.

// askBeforeReplacing reads the settings that a call is about to replace. It succeeds even if the settings are missing
// or may not be read, because the later call reports a wrong name or a missing right.
func (c *Client) askBeforeReplacing(ctx context.Context, get func(context.Context, *nodes.Server) error) error {
	if err := c.cluster.CheckVersion(ctx); err != nil {
		return err
	}
	err := c.cluster.Ask(ctx, get)
	switch event.CodeOf(err) {
	case event.CodeNotFound, event.CodeDenied, event.CodeInvalid:
		return nil
	}
	return err
}

// keepUnknown copies the protobuf fields that this client does not know from the old settings (was) to the new
// settings (next). It recurses into nested messages that both have. The old settings may be a nil pointer.
func keepUnknown(next, was proto.Message) {
	to, from := next.ProtoReflect(), was.ProtoReflect()
	choices := from.Descriptor().Oneofs()
	for i := range choices.Len() {
		if c := choices.Get(i); !c.IsSynthetic() && from.WhichOneof(c) == nil {
			// Do not copy the unknown field. It belongs to a protobuf oneof, such as the kind of action, for which the
			// new settings make their own choice.
			return
		}
	}
	to.SetUnknown(from.GetUnknown())
	from.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if f.Message() != nil && f.Cardinality() != protoreflect.Repeated && to.Has(f) {
			keepUnknown(to.Mutable(f).Message().Interface(), v.Message().Interface())
		}
		return true
	})
}
