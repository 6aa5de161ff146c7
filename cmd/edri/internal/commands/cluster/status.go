package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri cluster`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "cluster", Short: "Show the status of the cluster and change its members"}
	a.Group(cmd)
	cmd.AddCommand(statusCommand(a), readyCommand(a), removeCommand(a), replaceCommand(a), resumeCommand(a))
	return cmd
}

func statusCommand(a *app.App) *cobra.Command {
	var check bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the role, progress and readiness of each node",
		Long: `Show the status of each node. The command contacts the nodes in --server, and all other
cluster members that these nodes report. If a node does not answer, its row shows the
reason. If no node answers, the exit code is 5.

  ROLE           leader, follower, candidate or starting
  TERM           grows with every election
  APPLIED        Raft entries that the node has executed
  DURABLE        entries whose state is on disk; it should follow APPLIED
  LAST POSITION  the last event
  CLOCK          offset from the cluster's time; it should be below 0.5 s
  FREE           free disk space; it should stay well above the reserve
  LEVEL          the cluster's feature level, and whether it is held or the binary's is newer
  READY          whether the node should get requests, and why not
  ROUND TRIPS    the network's round-trip times from a member to the others

Below the tables, the command names the members that hold the feature level. It prints the
active alarms, and warns if the election timeouts are too short for the round trips. It
then reports the dead letters and failed workflow runs that you have permission to read.

With --check, the exit code is 7 while there is an alarm, or a node does not answer or is
not ready. Dead letters alone do not fail the check. The check fails if the nodes belong
to separate clusters, such as an original and its restored copy. After a restore, the
check also fails while paused work, such as a link, waits for an operator to resume it.`,
		Example: `  edri cluster status
  edri cluster status --output json
  edri cluster status --check`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error { return clusterStatus(ctx, a, check) }),
	}
	cmd.Flags().BoolVar(&check, "check", false, "exit with code 7 if the cluster needs an operator's attention")
	return cmd
}

func clusterStatus(ctx context.Context, a *app.App, check bool) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	answers := explain.AskNodes(ctx, c, min(app.AskEachFor, a.Timeout))
	var failed []error
	for _, n := range answers {
		if n.Err == nil {
			if err := writeStatus(a, answers, deadLetters(ctx, a, c, answers)); err != nil {
				return err
			}
			if err := writeFailedRuns(ctx, a, c, answers); err != nil || !check {
				return err
			}
			return checkNodes(answers)
		}
		failed = append(failed, fmt.Errorf("%s: %w", n.URL, n.Err))
	}
	return event.Errorf(event.CodeUnavailable, "no node answers: %v", strings.ReplaceAll(errors.Join(failed...).Error(), "\n", "; "))
}

// nodeInfo is one node as JSON.
type nodeInfo struct {
	URL           string         `json:"url"`
	Error         string         `json:"error,omitempty"`
	NodeID        string         `json:"node_id,omitempty"`
	Version       string         `json:"version,omitempty"`
	Epoch         string         `json:"epoch,omitempty"`
	Role          string         `json:"role,omitempty"`
	Term          uint64         `json:"term,string"`
	LeaderID      string         `json:"leader_id,omitempty"`
	LeaderURL     string         `json:"leader_url,omitempty"`
	CommitIndex   uint64         `json:"commit_index,string"`
	AppliedIndex  uint64         `json:"applied_index,string"`
	DurableIndex  uint64         `json:"durable_index,string"`
	FirstPosition event.Position `json:"first_position,string"`
	LastPosition  event.Position `json:"last_position,string"`
	LastStamp     *time.Time     `json:"last_stamp,omitempty"`
	Ready         bool           `json:"ready"`
	Reason        string         `json:"reason,omitempty"`
	Change        string         `json:"change,omitempty"`
	// Replacements are server ids by the name of the node that is to come.
	Replacements map[string]string `json:"replacements,omitempty"`
	Members      []memberInfo      `json:"members,omitempty"`
	Alarms       []string          `json:"alarms,omitempty"`
	Warnings     []string          `json:"warnings,omitempty"`
	RoundTrips   []roundTripInfo   `json:"round_trips,omitempty"`
	// DeadLetters are counts by subscription, in the leader's entry.
	DeadLetters  map[string]int `json:"dead_letters,omitempty"`
	FeatureLevel uint32         `json:"feature_level"`
	Diverged     bool           `json:"diverged"`
	Paused       bool           `json:"paused"`
	// FeatureLevelHeldBy has the server ids of the members with the setting hold-feature-level.
	FeatureLevelHeldBy []string `json:"feature_level_held_by,omitempty"`
}

type roundTripInfo struct {
	From    string  `json:"from"`
	To      string  `json:"to"`
	Seconds float64 `json:"seconds"`
}

type memberInfo struct {
	ServerID    string     `json:"server_id"`
	RaftAddress string     `json:"raft_address"`
	APIURL      string     `json:"api_url"`
	Voter       bool       `json:"voter"`
	Leader      bool       `json:"leader"`
	Pulse       *pulseInfo `json:"pulse,omitempty"`
	MatchIndex  uint64     `json:"match_index,string"` // 0: not known
}

func newNodeInfo(n explain.Node) nodeInfo {
	if n.Err != nil {
		return nodeInfo{URL: n.URL, Error: n.Err.Error()}
	}
	s := n.Status
	info := nodeInfo{
		URL: n.URL, NodeID: s.NodeID, Version: s.Version, Epoch: s.Epoch.String(), Role: s.Role, Term: s.Term,
		LeaderID: s.LeaderID, LeaderURL: s.LeaderURL,
		CommitIndex: s.CommitIndex, AppliedIndex: s.AppliedIndex, DurableIndex: s.DurableIndex,
		FirstPosition: s.FirstPosition, LastPosition: s.LastPosition, Ready: s.Ready, Reason: s.Reason,
		Alarms: s.Alarms, FeatureLevel: s.FeatureLevel, Diverged: s.Diverged, Paused: s.Paused, Replacements: s.Replacements,
		Warnings: s.Warnings, FeatureLevelHeldBy: s.FeatureLevelHeldBy,
	}
	for _, trip := range s.RoundTrips {
		info.RoundTrips = append(info.RoundTrips, roundTripInfo{trip.From, trip.To, trip.Time.Seconds()})
	}
	if s.Change != nil {
		info.Change = s.Change.Text
	}
	if !s.LastStamp.IsZero() {
		info.LastStamp = &s.LastStamp
	}
	for _, m := range s.Members {
		info.Members = append(info.Members, memberInfo{
			ServerID: m.ServerID, RaftAddress: m.RaftAddress, APIURL: m.APIURL, Voter: m.Voter, Leader: m.Leader,
			Pulse: newPulseInfo(m.Pulse), MatchIndex: m.MatchIndex,
		})
	}
	return info
}

func writeStatus(a *app.App, answers []explain.Node, dead []client.SubscriptionInfo) error {
	if a.Output != output.Text {
		infos := make([]nodeInfo, len(answers))
		for i, n := range answers {
			infos[i] = newNodeInfo(n)
			if n.Status.Role == "leader" {
				infos[i].DeadLetters = deadByName(dead)
			}
			for _, alarm := range explain.EpochAlarms(answers) {
				infos[i].Alarms = append(infos[i].Alarms, alarm.Text)
			}
		}
		return a.WriteJSON(infos)
	}
	if slices.ContainsFunc(answers, func(n explain.Node) bool { return explain.IsHidden(n.Status) }) {
		return writePlaces(a, answers)
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintln(table, "NODE\tURL\tROLE\tTERM\tAPPLIED\tDURABLE\tFIRST\tLAST POSITION\tCLOCK\tFREE\tLEVEL\tREADY")
	for _, n := range answers {
		s := n.Status
		if isUpButUnasked(n, answers) {
			fmt.Fprintf(table, "-\t%s\t-\t-\t-\t-\t-\t-\t-\t-\t-\trunning, but not asked: %s\n", n.URL, adviceOnSocket)
			continue
		}
		if n.Err != nil {
			fmt.Fprintf(table, "-\t%s\t-\t-\t-\t-\t-\t-\t-\t-\t-\tno answer: %s\n", n.URL, explain.Printable(n.Err.Error()))
			continue
		}
		ready := "yes"
		if !s.Ready {
			ready = "no: " + s.Reason
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%d\t%d\t%d\t%d\t%s\t%s\t%s\t%s\n", explain.Printable(s.NodeID), n.URL, explain.Printable(s.Role), s.Term,
			s.AppliedIndex, s.DurableIndex, s.FirstPosition, s.LastPosition, clockText(explain.OwnPulse(s)), diskText(explain.OwnPulse(s)), levelText(s), explain.Printable(ready))
	}
	if err := output.WrapWrite(table.Flush()); err != nil {
		return err
	}
	if err := writeMembers(a, answers); err != nil {
		return err
	}
	if _, err := fmt.Fprint(a.Stdout, holdText(answers)); err != nil {
		return output.WrapWrite(err)
	}
	return writeAlarms(a, answers, dead)
}

// writePlaces writes the part of the status that every caller may have.
func writePlaces(a *app.App, answers []explain.Node) error {
	table := output.NewTable(a.Stdout)
	fmt.Fprintln(table, "NODE\tURL\tROLE\tREADY")
	for _, n := range answers {
		ready := "yes"
		if n.Err != nil {
			ready = "no answer: " + n.Err.Error()
		} else if !n.Status.Ready {
			ready = "no"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", explain.Printable(n.Status.NodeID), n.URL, explain.Printable(n.Status.Role), explain.Printable(ready))
	}
	if err := output.WrapWrite(table.Flush()); err != nil {
		return err
	}
	_, err := fmt.Fprintln(a.Stdout, "\nTo see more, you need a role that may read the cluster's status.")
	return output.WrapWrite(err)
}
