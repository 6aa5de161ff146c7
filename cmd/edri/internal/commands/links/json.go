package links

import (
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/linkfields"
)

// linkJSON is a link as JSON. Positions and counts are decimal strings, and durations are as Go writes them.
type linkJSON struct {
	Name     string    `json:"name"`
	State    string    `json:"state"`
	Since    time.Time `json:"since"`
	Reason   string    `json:"reason,omitempty"`
	Accepted bool      `json:"accepted"`
	Actor    string    `json:"actor,omitempty"`
	PausedBy string    `json:"paused_by,omitempty"`
	Cluster  string    `json:"cluster"`
	Peer     string    `json:"peer,omitempty"`
	PeerName string    `json:"peer_name,omitempty"`
	// Config has lists, and the other settings as their flags take them.
	Config   map[string]any `json:"config"`
	Sent     linkFlowJSON   `json:"sent"`
	Received linkFlowJSON   `json:"received"`
}

type linkFlowJSON struct {
	Cursor  event.Position   `json:"cursor,string"`
	End     event.Position   `json:"end,string"`
	Behind  uint64           `json:"behind,string"`
	Lag     string           `json:"lag"`
	Rate    float64          `json:"events_per_second"`
	Events  uint64           `json:"events,string"`
	Bytes   uint64           `json:"bytes,string"`
	Refused *linkRefusalJSON `json:"refused,omitempty"`
}

type linkRefusalJSON struct {
	Position event.Position `json:"position,string"`
	Source   string         `json:"source"`
	ID       string         `json:"id"`
	Type     string         `json:"type"`
	Reason   string         `json:"reason"`
}

func newLinkJSON(l client.Link) linkJSON {
	config := map[string]any{}
	for _, f := range linkfields.Of(&l.Config) {
		switch key := strings.ReplaceAll(f.Name, "-", "_"); {
		case f.Text() == "":
		case f.List != nil:
			config[key] = *f.List
		default:
			config[key] = f.Text()
		}
	}
	return linkJSON{
		Name: l.Name, State: string(l.State), Since: l.Since.UTC(), Reason: l.Reason, Accepted: l.Accepted, Actor: l.Actor, PausedBy: l.PausedBy,
		Cluster: l.Cluster, Peer: l.Peer, PeerName: l.PeerName, Config: config,
		Sent: newLinkFlowJSON(l.Sent), Received: newLinkFlowJSON(l.Received),
	}
}

func newLinkFlowJSON(f client.LinkFlow) linkFlowJSON {
	flow := linkFlowJSON{Cursor: f.Cursor, End: f.End, Behind: f.Behind, Lag: f.Lag.String(), Rate: f.Rate, Events: f.Events, Bytes: f.Bytes}
	if r := f.Refused; r != nil {
		flow.Refused = &linkRefusalJSON{Position: r.Position, Source: r.Source, ID: r.ID, Type: r.Type, Reason: r.Reason}
	}
	return flow
}
