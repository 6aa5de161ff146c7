package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	clusterRemoveMember  nodes.Unary[edriv1.RemoveMemberRequest, edriv1.MemberResponse]  = rpcnames.ClusterRemoveMemberProcedure
	clusterReplaceMember nodes.Unary[edriv1.ReplaceMemberRequest, edriv1.MemberResponse] = rpcnames.ClusterReplaceMemberProcedure
	clusterResume        nodes.Unary[edriv1.ResumeRequest, edriv1.ResumeResponse]        = rpcnames.ClusterResumeProcedure
)

// MemberChange describes the addition, removal or replacement of a node while it is in progress.
type MemberChange struct {
	// Text describes the change for people; Kind is join, remove or replace.
	Text, Kind string
	// NewID and OldID are the server ids of the joining node and of the leaving node. Each is empty if there is no such
	// node.
	NewID, OldID string
	Began        time.Time
}

// RemoveMember permanently removes a node, given by name or server id, and then returns its server id. Unless force is
// true, it fails with check_failed if the cluster would lose its quorum. If another change of members is in progress,
// it waits, up to Config.GiveUpAfter.
func (c *Client) RemoveMember(ctx context.Context, member string, force bool) (serverID string, err error) {
	response, err := nodes.Invoke(ctx, c.cluster.Repeat, clusterRemoveMember, &edriv1.RemoveMemberRequest{Member: member, Force: force})
	return response.GetServerId(), err
}

// ReplaceMember prepares to replace a node that has lost its disk, and returns that node's server id. The next node
// that joins under nodeName takes its place. If nodeName is empty, the old node's name is used.
func (c *Client) ReplaceMember(ctx context.Context, member, nodeName string) (serverID string, err error) {
	return c.replaceMember(ctx, &edriv1.ReplaceMemberRequest{Member: member, NodeName: nodeName})
}

// CancelReplacement undoes ReplaceMember, if the new node has not joined yet.
func (c *Client) CancelReplacement(ctx context.Context, member, nodeName string) (serverID string, err error) {
	return c.replaceMember(ctx, &edriv1.ReplaceMemberRequest{Member: member, NodeName: nodeName, Cancel: true})
}

func (c *Client) replaceMember(ctx context.Context, request *edriv1.ReplaceMemberRequest) (serverID string, err error) {
	response, err := nodes.Invoke(ctx, c.cluster.Repeat, clusterReplaceMember, request)
	return response.GetServerId(), err
}

// ResumeCluster resumes a cluster that is paused after a restore. Its schedules, delayed events,
// subscriptions and runs continue. It is safe to repeat.
func (c *Client) ResumeCluster(ctx context.Context) error {
	_, err := nodes.Invoke(ctx, c.cluster.Repeat, clusterResume, &edriv1.ResumeRequest{})
	return err
}

func addChanges(status *Status, m *edriv1.StatusResponse) {
	if c := m.Change; c != nil {
		status.Change = &MemberChange{Text: c.Text, Kind: c.Kind, NewID: c.NewId, OldID: c.OldId, Began: time.Unix(0, c.Began).UTC()}
	}
	for _, r := range m.Replacements {
		if status.Replacements == nil {
			status.Replacements = map[string]string{}
		}
		status.Replacements[r.NodeName] = r.OldId
	}
}
