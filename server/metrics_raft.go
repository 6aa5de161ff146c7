package server

import (
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// withRaftHelp explains the metrics of the Raft library, whose own help texts only repeat their names.
type withRaftHelp struct{ prometheus.Gatherer }

// Gather implements prometheus.Gatherer.
func (g withRaftHelp) Gather() ([]*dto.MetricFamily, error) {
	families, err := g.Gatherer.Gather() // an error leaves the other families valid
	for _, family := range families {
		if help, ok := raftHelp[family.GetName()]; ok {
			family.Help = &help
		}
	}
	return families, err
}

var raftHelp = map[string]string{
	"raft_leader_lastContact":              "Milliseconds since a majority of the nodes answered the leader. At lease-timeout the leader steps down.",
	"raft_leader_oldestLogAge":             "Age of the oldest entry in the leader's Raft log, in milliseconds.",
	"raft_leader_dispatchLog":              "Milliseconds that the leader needs to write a batch of log entries.",
	"raft_leader_dispatchNumLogs":          "Number of log entries in the last batch that the leader wrote.",
	"raft_leader_syncLog":                  "Milliseconds that the leader needs to sync a batch to disk, in parallel with replication.",
	"raft_commitTime":                      "Milliseconds from proposal to commit.",
	"raft_apply":                           "Number of log entries that this node has proposed.",
	"raft_commitNumLogs":                   "Number of log entries that were last committed together.",
	"raft_fsm_enqueue":                     "Milliseconds that entries wait before they are applied.",
	"raft_fsm_applyBatch":                  "Milliseconds to apply a batch.",
	"raft_fsm_applyBatchNum":               "Entries in an applied batch.",
	"raft_fsm_restore":                     "Milliseconds to switch to a received snapshot.",
	"raft_fsm_lastRestoreDuration":         "Milliseconds of the last switch to a snapshot.",
	"raft_snapshot_takeSnapshot":           "Milliseconds to complete a snapshot. A snapshot blocks no other work.",
	"raft_snapshot_create":                 "Milliseconds to start a snapshot.",
	"raft_fsm_snapshot":                    "Milliseconds to take a snapshot.",
	"raft_snapshot_persist":                "Milliseconds that a snapshot waits for the state to be flushed to disk.",
	"raft_compactLogs":                     "Milliseconds to shorten the log.",
	"raft_removeOldLogs":                   "Milliseconds to empty the log after a snapshot is installed.",
	"raft_replication_appendEntries_rpc":   "Milliseconds until a follower answers, by peer.",
	"raft_replication_appendEntries_logs":  "Number of log entries sent to each follower.",
	"raft_replication_heartbeat":           "Round-trip time of a heartbeat to each follower, in milliseconds.",
	"raft_replication_installSnapshot":     "Milliseconds to send a snapshot, by peer.",
	"raft_rpc_appendEntries":               "Total milliseconds that a follower needs to handle a batch of log entries.",
	"raft_rpc_appendEntries_storeLogs":     "Milliseconds that a follower needs to sync entries.",
	"raft_rpc_appendEntries_processLogs":   "Milliseconds that a follower needs to pass committed entries to its state machine.",
	"raft_rpc_installSnapshot":             "Milliseconds that a follower needs for a snapshot.",
	"raft_rpc_requestVote":                 "Milliseconds that a follower needs for a vote.",
	"raft_rpc_processHeartbeat":            "Milliseconds that a follower needs for a heartbeat.",
	"raft_net_getRPCType":                  "Milliseconds spent waiting for the next message from another node.",
	"raft_net_rpcDecode":                   "Milliseconds to decode a message.",
	"raft_net_rpcEnqueue":                  "Milliseconds to pass a received message to Raft's main loop.",
	"raft_net_rpcRespond":                  "Milliseconds to answer a message.",
	"raft_peers":                           "Number of nodes in the cluster, including this node.",
	"raft_state_follower":                  "Number of times that this node became a follower.",
	"raft_state_candidate":                 "Number of elections that this node started.",
	"raft_state_leader":                    "Number of elections that this node won.",
	"raft_candidate_electSelf":             "Milliseconds to ask for votes.",
	"raft_candidate_preElectSelf":          "Milliseconds to ask for pre-votes.",
	"raft_transition_heartbeat_timeout":    "Number of times that this node did not hear from the leader within heartbeat-timeout.",
	"raft_transition_leader_lease_timeout": "How often the leader lost its majority.",
	"raft_verify_leader":                   "Number of times that the leader confirmed its leadership for linearizable reads.",
	"raft_barrier":                         "Number of barriers proposed. A barrier waits until all earlier log entries are applied.",
	"raft_thread_main_saturation":          "Fraction of the time that Raft's main loop is busy. Near 1, the disk or the CPU is the bottleneck.",
	"raft_thread_fsm_saturation":           "Fraction of the time that the node is busy applying log entries. Near 1, the CPU is the bottleneck.",
}
