package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/managers"
)

const (
	linksCreate nodes.Unary[edriv1.CreateLinkRequest, edriv1.Link]             = rpcnames.LinksCreateProcedure
	linksUpdate nodes.Unary[edriv1.UpdateLinkRequest, edriv1.Link]             = rpcnames.LinksUpdateProcedure
	linksGet    nodes.Unary[edriv1.LinkRequest, edriv1.Link]                   = rpcnames.LinksGetProcedure
	linksList   nodes.Unary[edriv1.ListLinksRequest, edriv1.ListLinksResponse] = rpcnames.LinksListProcedure
	linksPause  nodes.Unary[edriv1.PauseLinkRequest, edriv1.Link]              = rpcnames.LinksPauseProcedure
	linksResume nodes.Unary[edriv1.LinkRequest, edriv1.Link]                   = rpcnames.LinksResumeProcedure
	linksSkip   nodes.Unary[edriv1.SkipLinkEventRequest, edriv1.Link]          = rpcnames.LinksSkipProcedure
	linksDelete nodes.Unary[edriv1.LinkRequest, edriv1.DeleteLinkResponse]     = rpcnames.LinksDeleteProcedure
)

// LinkConfig has the settings of a link to another cluster. A pattern is an exact event type, or a prefix followed by
// *.
type LinkConfig struct {
	// The field To lists the addresses of the other cluster. The link dials no other address. The default port is 7420.
	// The default scheme is https, but http for this machine if CA and Cert are empty.
	To []string
	// These fields name files in each node's secrets directory. Token names the file with the token. CA names the file
	// with the trusted authorities; by default the system's authorities are trusted. Cert and Key name a client
	// certificate and its private key.
	Token, CA, Cert, Key string
	// Send has the type patterns of the events that are copied to the other cluster. Receive has the patterns of the
	// events that are copied from it.
	Send, Receive []string
	// Ask has the type patterns of the requests that this cluster forwards to the other cluster. Answer has the
	// patterns of the requests that this cluster answers for the other cluster.
	Ask, Answer []string
	// Share lists patterns of event types that cross the link on demand, in both directions. A pattern works as if it
	// were in Send, Receive, Ask and Answer, but only for the types that subscriptions ask for.
	Share []string
	// StreamPrefix makes the link copy only events whose stream name begins with this prefix.
	StreamPrefix string
	// Prefix is prepended to the stream name of each copied event.
	Prefix string
	// The field As is the link's name in the other cluster. The default is the name of the token or certificate.
	As string
	// Rate limits each direction, in compressed bytes per second. 0 means no limit.
	Rate int64
	// Retention does not delete events that the link has yet to copy. MaxHoldAge and MaxHoldBytes limit the age and
	// total size of the events that a cluster keeps for that reason. Defaults: 7 days and 10 GiB.
	MaxHoldAge   time.Duration
	MaxHoldBytes int64
}

// linkFields names the settings that LinkConfig has. An update does not change additional settings that a newer server
// may have.
var linkFields = []string{
	"to", "token", "ca", "cert", "key", "send", "receive", "ask", "answer", "share",
	"stream_prefix", "prefix", "as", "rate", "max_hold_age", "max_hold_bytes",
}

// LinkState says whether a link works.
type LinkState string

// The states of a link.
const (
	LinkConnecting LinkState = "connecting"
	LinkConnected  LinkState = "connected"
	LinkDown       LinkState = "down"    // the link keeps trying to reconnect
	LinkStopped    LinkState = "stopped" // a person must act
	LinkPaused     LinkState = "paused"
)

// Link has the settings and status of a link, as one of its two clusters sees them.
type Link struct {
	Name string
	// Config has the link's settings. If the other cluster opens the connection, these are its settings with the
	// directions swapped, and without addresses and secrets.
	Config LinkConfig
	// Accepted is true if the other side opens the connection.
	Accepted bool
	// Actor is the principal that set the config, or the principal that the other side authenticates as. It is empty
	// for an anonymous caller.
	Actor string
	// Cluster and Peer are the ids of this cluster and of the other side. Peer is empty before the first contact.
	Cluster, Peer string
	// PeerName is the link's name at the other side.
	PeerName string
	State    LinkState
	// Since is the time at which the link entered its current state. It is never earlier than the start of the current
	// leader's term.
	Since time.Time
	// Reason says why the link is not connected, or why a connected link is stalled.
	Reason         string
	Sent, Received LinkFlow
	// PausedBy is the principal that paused the link. It is empty if the caller was anonymous.
	PausedBy string
}

// LinkFlow is one direction of a link. Its positions refer to the source cluster's journal.
type LinkFlow struct {
	// Cursor is the position up to which the destination has all chosen events. End is the source's last position.
	Cursor, End event.Position
	// Behind counts the positions from the oldest waiting event to End, including events that the link does not select.
	// It is 0 if no event waits.
	Behind uint64
	// Lag is the age of the oldest event that waits to be copied.
	Lag time.Duration
	// Rate is the number of events that are copied per second.
	Rate float64
	// Events and Bytes are totals since the current leader of the connecting cluster took over. Bytes is the
	// compressed size.
	Events, Bytes uint64
	// Refused is the event that the destination refuses, which blocks this direction. It is nil if there is no such
	// event.
	Refused *LinkRefusal
}

// LinkRefusal is an event that the destination of a link refuses.
type LinkRefusal struct {
	Position                 event.Position
	Source, ID, Type, Reason string
}

// CreateLink creates a link, and waits a few seconds for its first contact with the other cluster. Copying begins at
// the given start point in the journal.
//
// CreateLink succeeds even if the other cluster is unreachable: see the link's State. It fails with the error code
// exists if the name is taken, or if the two clusters already have a link.
func (c *Client) CreateLink(ctx context.Context, name string, config LinkConfig, from managers.Start) (Link, error) {
	return callLinks(ctx, c.cluster.Once, linksCreate, &edriv1.CreateLinkRequest{Name: name, Config: config.message(), From: startMessage(from)})
}

// EnsureLink creates a link, or replaces its config. An existing link keeps its progress, and stays paused if it was
// paused.
func (c *Client) EnsureLink(ctx context.Context, name string, config LinkConfig, from managers.Start) (Link, error) {
	return callLinks(ctx, c.cluster.Repeat, linksCreate, &edriv1.CreateLinkRequest{Name: name, Config: config.message(), From: startMessage(from), Ensure: true})
}

// UpdateLink replaces a link's config. New patterns apply only to events that the link has not passed yet.
func (c *Client) UpdateLink(ctx context.Context, name string, config LinkConfig) (Link, error) {
	return callLinks(ctx, c.cluster.Repeat, linksUpdate, &edriv1.UpdateLinkRequest{Name: name, Config: config.message(), Fields: linkFields})
}

// Link returns a link.
func (c *Client) Link(ctx context.Context, name string) (Link, error) {
	return callLinks(ctx, c.cluster.Ask, linksGet, &edriv1.LinkRequest{Name: name})
}

// Links returns the links in the order of their names, and the id of this cluster.
func (c *Client) Links(ctx context.Context) (list []Link, cluster string, err error) {
	response, err := nodes.Invoke(ctx, c.cluster.Ask, linksList, &edriv1.ListLinksRequest{})
	if err != nil {
		return nil, "", err
	}
	for _, m := range response.Links {
		list = append(list, newLink(m))
	}
	return list, response.Cluster, nil
}

// PauseLink stops a link. The note tells operators why.
func (c *Client) PauseLink(ctx context.Context, name, note string) (Link, error) {
	return callLinks(ctx, c.cluster.Repeat, linksPause, &edriv1.PauseLinkRequest{Name: name, Note: note})
}

// ResumeLink ends a pause. After a restore of either side, the link goes on from the last position that
// both sides share.
func (c *Client) ResumeLink(ctx context.Context, name string) (Link, error) {
	return callLinks(ctx, c.cluster.Repeat, linksResume, &edriv1.LinkRequest{Name: name})
}

// SkipLinkEvent skips the refused event at a position in the source cluster. Position 0 skips whichever event is
// refused. The destination gets the event edri.link.skipped in its place.
func (c *Client) SkipLinkEvent(ctx context.Context, name string, position event.Position) (Link, error) {
	return callLinks(ctx, c.cluster.Once, linksSkip, &edriv1.SkipLinkEventRequest{Name: name, Position: uint64(position)})
}

// DeleteLink removes a link. If this cluster opens the link's connection and can reach the other cluster, the link is
// removed there too.
func (c *Client) DeleteLink(ctx context.Context, name string) error {
	return c.cluster.DeleteOnce(ctx, func(ctx context.Context, n *nodes.Server) error {
		_, err := linksDelete.Call(ctx, n, &edriv1.LinkRequest{Name: name})
		return err
	}, func(ctx context.Context) error {
		_, err := c.Link(ctx, name)
		return err
	})
}

// callLinks calls a procedure that returns a link. Pass Cluster.Ask, Cluster.Repeat or Cluster.Once as the retry policy.
func callLinks[Req any](ctx context.Context, try nodes.RetryPolicy,
	procedure nodes.Unary[Req, edriv1.Link], request *Req) (l Link, err error) {
	m, err := nodes.Invoke(ctx, try, procedure, request)
	if err != nil {
		return Link{}, err
	}
	return newLink(m), nil
}

func (c *LinkConfig) message() *edriv1.LinkConfig {
	return &edriv1.LinkConfig{
		To: c.To, Token: c.Token, Ca: c.CA, Cert: c.Cert, Key: c.Key,
		Send: c.Send, Receive: c.Receive, Ask: c.Ask, Answer: c.Answer, Share: c.Share,
		StreamPrefix: c.StreamPrefix, Prefix: c.Prefix, As: c.As,
		Rate: c.Rate, MaxHoldAge: int64(c.MaxHoldAge), MaxHoldBytes: c.MaxHoldBytes,
	}
}

func newLink(m *edriv1.Link) Link {
	c := m.Config
	return Link{
		Name: m.Name, Accepted: m.Accepted, Actor: m.Actor, PausedBy: m.PausedBy, Cluster: m.Cluster, Peer: m.Peer, PeerName: m.PeerName,
		State: LinkState(m.State), Since: timeOf(m.Since), Reason: m.Reason, Sent: newLinkFlow(m.Sent), Received: newLinkFlow(m.Received),
		Config: LinkConfig{
			To: c.GetTo(), Token: c.GetToken(), CA: c.GetCa(), Cert: c.GetCert(), Key: c.GetKey(),
			Send: c.GetSend(), Receive: c.GetReceive(), Ask: c.GetAsk(), Answer: c.GetAnswer(), Share: c.GetShare(),
			StreamPrefix: c.GetStreamPrefix(), Prefix: c.GetPrefix(), As: c.GetAs(),
			Rate: c.GetRate(), MaxHoldAge: time.Duration(c.GetMaxHoldAge()), MaxHoldBytes: c.GetMaxHoldBytes(),
		},
	}
}

func newLinkFlow(m *edriv1.LinkFlow) LinkFlow {
	f := LinkFlow{
		Cursor: event.Position(m.GetCursor()), End: event.Position(m.GetEnd()), Behind: m.GetBehind(), Lag: time.Duration(m.GetLag()),
		Rate: m.GetRate(), Events: m.GetEvents(), Bytes: m.GetBytes(),
	}
	if r := m.GetRefused(); r != nil {
		f.Refused = &LinkRefusal{event.Position(r.Position), r.Source, r.Id, r.Type, r.Reason}
	}
	return f
}
