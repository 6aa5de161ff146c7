package machine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/subconfig"
	"github.com/edri-io/edri/router/internal/views"
)

// This function returns the permission to perform an action on the named subscription.
func on(verb core.Verb, name []byte) []core.Right {
	return []core.Right{{Verb: verb, Object: core.Subscriptions, Name: string(name)}}
}

// RightsToDefine returns the permissions that a caller needs to define a subscription. Members receive its events
// without a read permission of their own. So the caller must be allowed to read all selected streams, however narrow
// the filter is.
func RightsToDefine(name, config []byte) []core.Right {
	rights := on(core.Define, name)
	s, err := subconfig.Parse(name, config)
	if err != nil {
		return rights // The operation's check rejects the invalid config.
	}
	rights = append(rights, core.Selects(s.Stream, s.StreamPrefix, subconfig.NamesTypePrefix(&s.Filter, event.OwnTypePrefix)))
	if s.DeadLetterStream != "" {
		rights = append(rights, core.Right{Verb: core.Append, Object: core.Streams, Name: s.DeadLetterStream})
	}
	// A link's subscription is defined by the other cluster. Blocking retention beyond the default age or size needs an
	// extra permission, because it could fill this cluster's disks.
	if forward.IsSubscription(string(name)) && (s.MaxHoldAge > event.DefaultMaxHoldAge || s.MaxHoldBytes > event.DefaultMaxHoldBytes) {
		rights = append(rights, on(core.Control, name)...)
	}
	if !s.Target.IsZero() {
		// The nodes consume the subscription on behalf of the caller.
		rights = append(append(rights, on(core.Consume, name)...), subconfig.TargetRights(s.Target)...)
	}
	return rights
}

// rightsToRedefine returns the rights that a caller needs to store a config. If the config keeps the stored target,
// they include the rights for that target.
func rightsToRedefine(v *core.View, name, config []byte) ([]core.Right, error) {
	rights := RightsToDefine(name, config)
	// The error can be ignored, because the operation's check rejects a malformed config.
	if given, _ := subconfig.TargetOf(name, config); given != nil || v == nil {
		return rights, nil
	}
	s, _, err := views.SubscriptionOf(v, string(name))
	if s.Config.Target != nil {
		for _, r := range subconfig.TargetRights(s.Config.Target) {
			rights = append(rights, core.Found(r)...)
		}
	}
	return rights, err
}

func rightsToSettle(o routerop.Settle) []core.Right {
	return []core.Right{{Verb: core.Consume, Object: core.Subscriptions, Name: string(o.Name), Delivered: o.Position}}
}

// rightsToSend returns the rights that a caller needs to send a request.
func rightsToSend(o routerop.Send) []core.Right {
	rights := core.Appends(o.Stream, o.Event)
	if o.Origin != "" {
		rights = append(rights, rightToConnect(o.Link))
	}
	return rights
}

// rightsToRespond returns the permissions that a caller needs to respond to a request. They cover the response's stream
// and source. They also cover the request's stream, because anyone could guess a request's position. That last
// permission is not needed if the same commit acknowledges the request's delivery.
func rightsToRespond(v *core.View, o routerop.Respond) ([]core.Right, error) {
	rights := core.Appends(o.Stream, o.Event)
	for i := range rights {
		rights[i].Verb = core.Respond
	}
	if v == nil {
		return rights, nil
	}
	asked := core.Right{Verb: core.Respond, Object: core.Streams, Name: "*", Of: "the request at position " + o.Request.String(), Delivered: o.Request}
	if asked.Unseen = o.Request > v.Journal().Last(); asked.Unseen {
		return append(rights, asked), nil
	}
	if r, known, err := views.RequestOf(v, o.Request); !known && r.Attempts == nil {
		return rights, err // There is no request at that position, and never will be, so no stream needs protection.
	}
	switch request, err := v.Journal().Get(o.Request); {
	case err == nil:
		asked.Name = request.Stream
	case event.CodeOf(err) != event.CodeCompacted:
		return rights, err
	}
	return append(rights, asked), nil
}

// rightToConnect returns the permission that a caller needs to forward requests into this cluster over a link.
func rightToConnect(link []byte) core.Right {
	return core.Right{Verb: core.Connect, Object: core.Links, Name: string(link)}
}
