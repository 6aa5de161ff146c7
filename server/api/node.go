package api

import (
	"context"
	"io"
	"net"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
)

// Committer executes commits; see consensus.Node.SubmitAs.
type Committer interface {
	SubmitAs(caller consensus.Caller, commits [][]byte, done consensus.Done)
}

// Reader gives views of state and journal, and waits until they are as new as a
// read wants; see consensus.Node.
type Reader interface {
	// Now is the cluster's time, in nanoseconds since 1970.
	Now() int64
	AwaitCluster(ctx context.Context) error
	Await(ctx context.Context, linearizable bool, min event.Position) error
	WaitBeyond(ctx context.Context, position event.Position) error
	View() *core.View
}

// Reporter tells how the node is.
type Reporter interface {
	Status() (consensus.Status, error)
	Ready() error
}

// Operator carries out operators' requests; see consensus.Node.
type Operator interface {
	Backup(ctx context.Context, r consensus.BackupRequest, w io.Writer) error
	RemoveMember(ctx context.Context, server string, force bool) (serverID string, err error)
	ExpectReplacement(ctx context.Context, server, name string) (serverID string, err error)
	ForgetReplacement(ctx context.Context, server, name string) (serverID string, err error)
	Resume(ctx context.Context) error
	// Paused returns why members, workers and callers would wait for nothing; nil: they
	// do not.
	Paused() error
}

// Retainer bounds the history; see consensus.Node.
type Retainer interface {
	SetRetention(ctx context.Context, change consensus.RetentionChange) error
	SetRule(ctx context.Context, r core.Rule) error
	PurgeStream(ctx context.Context, stream string, before event.Revision) error
	Erase(ctx context.Context) (event.Position, error)
}

// Node is the part of a node that the api needs.
type Node interface {
	Committer
	Reader
	Reporter
	Operator
	Retainer
	Guide
	access.Proposer
}

var _ Node = (*consensus.Node)(nil)

// Guide knows who leads, and the way there; see consensus.Node.
type Guide interface {
	Leader() (serverID, apiURL string)
	ServerID() string
	DialAPI(ctx context.Context, serverID string) (net.Conn, error)
}

// Links has the procedures of edri.v1.Links; see connector.Connector.
type Links interface {
	Create(context.Context, consensus.Caller, *edriv1.CreateLinkRequest) (*edriv1.Link, error)
	Update(context.Context, consensus.Caller, *edriv1.UpdateLinkRequest) (*edriv1.Link, error)
	Get(ctx context.Context, name string) (*edriv1.Link, error)
	List(context.Context, consensus.Caller) (*edriv1.ListLinksResponse, error)
	Pause(ctx context.Context, name, note string) (*edriv1.Link, error)
	Resume(ctx context.Context, name string) (*edriv1.Link, error)
	Skip(ctx context.Context, name string, position uint64) (*edriv1.Link, error)
	Delete(ctx context.Context, caller consensus.Caller, name string) error
	Greet(context.Context, consensus.Caller, *edriv1.LinkGreeting) (*edriv1.LinkWelcome, error)
	Pull(ctx context.Context, caller consensus.Caller, r *edriv1.LinkPull, send func(*edriv1.LinkBatch) error) error
	Push(ctx context.Context, caller consensus.Caller, name string, epoch []byte, b *edriv1.LinkBatch, done func(error))
}
