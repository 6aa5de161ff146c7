package subconfig

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/secrets"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/rows"
)

// fieldTarget is the protobuf field number of the target in an edri.v1.SubscriptionConfig.
const fieldTarget = 17

// decodeTarget reads an edri.v1.SubscriptionTarget.
func decodeTarget(b []byte) (*event.Target, error) {
	t := new(event.Target)
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&t.Push)
		case 2:
			f.SetString(&t.Secret)
		case 3:
			f.SetBool(&t.Binary)
		case 4:
			f.SetString(&t.StartWorkflow)
		case 5:
			f.SetString(&t.Signal)
		case 6:
			f.SetString(&t.RunID)
		case 7:
			f.SetString(&t.Maker)
		case 8:
			f.SetString(&t.Headers)
			if t.Headers == "" {
				// Reject the field if it is present but empty, because nodes of 0.7.0 cannot decode it.
				f.Unknown()
			}
		case 9:
			f.SetBool(&t.SameWorkflow)
			if !t.SameWorkflow { // like empty headers
				f.Unknown()
			}
		default:
			f.Unknown()
		}
	}
	return t, f.Err()
}

// WithTarget returns a copy of a valid encoded config, with its target replaced by t. A zero t removes the target.
func WithTarget(config []byte, t *event.Target) []byte {
	var out []byte
	for len(config) > 0 {
		number, _, size := protowire.ConsumeField(config)
		if size < 0 {
			break // This cannot happen, because Decode has accepted the config.
		}
		if number != fieldTarget {
			out = append(out, config[:size]...)
		}
		config = config[size:]
	}
	if t.IsZero() {
		return out
	}
	b := wire.AppendBool(wire.AppendBytes(wire.AppendBytes(nil, 1, t.Push), 2, t.Secret), 3, t.Binary)
	b = wire.AppendBytes(wire.AppendBytes(wire.AppendBytes(b, 4, t.StartWorkflow), 5, t.Signal), 6, t.RunID)
	b = wire.AppendBool(wire.AppendBytes(wire.AppendBytes(b, 7, t.Maker), 8, t.Headers), 9, t.SameWorkflow)
	return wire.AppendMessage(out, fieldTarget, b)
}

// TargetOf returns the push URL or workflow to which a config sends events, or nil if it has neither.
func TargetOf(name, config []byte) (*event.Target, error) {
	s, _, err := Decode(config)
	if err != nil {
		return nil, fmt.Errorf("%w: config of %q: %w", rows.ErrCorrupt, name, err)
	}
	return s.Target, nil
}

// HasHeadersWithoutPush reports whether a target has headers but no push URL.
func HasHeadersWithoutPush(t *event.Target) bool { return t != nil && t.Push == "" && t.Headers != "" }

// checkSecret verifies that a push's Secret and Headers are valid names for files in the nodes' secrets directories.
func checkSecret(t *event.Target) error {
	if t == nil {
		return nil
	}
	if err := secrets.CheckName(t.Secret); t.Secret != "" && err != nil {
		return event.Errorf(event.CodeInvalid, "secret: %v", err)
	}
	if err := secrets.CheckName(t.Headers); t.Headers != "" && err != nil {
		return event.Errorf(event.CodeInvalid, "headers: write them into a secret, one on each line; %v", err)
	}
	return nil
}

// TargetRights returns the permissions that a caller needs to send a subscription's events to a URL or a workflow.
//
// If the events only signal existing runs, their workflow is not known in advance. The permission for the workflow is
// then checked at each signal.
func TargetRights(t *event.Target) (rights []core.Right) {
	need := func(verb core.Verb, object core.Object, name string) {
		if name != "" {
			rights = append(rights, core.Right{Verb: verb, Object: object, Name: name})
		}
	}
	need(core.Push, core.URLs, t.Push)
	need(core.Use, core.Secrets, t.Secret)
	need(core.Use, core.Secrets, t.Headers)
	need(core.Start, core.Workflows, t.StartWorkflow)
	if t.Signal != "" {
		need(core.Signal, core.Workflows, t.StartWorkflow)
	}
	return rights
}
