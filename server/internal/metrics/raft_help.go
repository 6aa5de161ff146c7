package metrics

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
	"raft_leader_lastContact":              "Milliseconds since a majority of the nodes answered the leader. When this time reaches the setting lease-timeout, the leader steps down.",
	"raft_leader_oldestLogAge":             "Age of the oldest entry in the leader's Raft log, in milliseconds.",
	"raft_leader_dispatchLog":              "Milliseconds that the leader needs to write a batch of log entries.",
	"raft_leader_dispatchNumLogs":          "Number of log entries in the last batch that the leader wrote.",
	"raft_leader_syncLog":                  "Milliseconds that the leader needs to sync a batch to disk, in parallel with replication.",
	"raft_commitTime":                      "Milliseconds that the leader needs to commit a new Raft log entry on a majority of the nodes.",
	"raft_apply":                           "Number of log entries that this node has submitted to Raft for replication.",
	"raft_commitNumLogs":                   "Number of Raft log entries in the most recently committed batch.",
	"raft_fsm_enqueue":                     "Milliseconds that the leader needs to queue committed Raft log entries for the thread that applies them to its database.",
	"raft_fsm_applyBatch":                  "Milliseconds that the node needs to apply a batch of Raft log entries to its database.",
	"raft_fsm_applyBatchNum":               "Number of Raft log entries in each batch that the node applies to its database.",
	"raft_fsm_restore":                     "Milliseconds that the node needs to replace its state with a snapshot from the leader.",
	"raft_fsm_lastRestoreDuration":         "Milliseconds that the node needed the last time that it loaded its state from a snapshot.",
	"raft_snapshot_takeSnapshot":           "Milliseconds to complete a snapshot. A snapshot blocks no other work.",
	"raft_snapshot_create":                 "Milliseconds to start a snapshot.",
	"raft_fsm_snapshot":                    "Milliseconds to take a snapshot.",
	"raft_snapshot_persist":                "Milliseconds that a snapshot waits for the state to be flushed to disk.",
	"raft_compactLogs":                     "Milliseconds needed to delete old Raft log entries after a snapshot.",
	"raft_removeOldLogs":                   "Milliseconds needed to delete the node's old Raft log after it has installed a snapshot.",
	"raft_replication_appendEntries_rpc":   "Milliseconds until a follower acknowledges a batch of Raft log entries, for each follower.",
	"raft_replication_appendEntries_logs":  "Number of log entries sent to each follower.",
	"raft_replication_heartbeat":           "Round-trip time of a heartbeat to each follower, in milliseconds.",
	"raft_replication_installSnapshot":     "Milliseconds to send a snapshot, by peer.",
	"raft_rpc_appendEntries":               "Total milliseconds that a follower needs to handle a batch of log entries.",
	"raft_rpc_appendEntries_storeLogs":     "Milliseconds that a follower needs to write and sync Raft log entries to disk.",
	"raft_rpc_appendEntries_processLogs":   "Milliseconds that a follower needs to pass committed entries to its state machine.",
	"raft_rpc_installSnapshot":             "Milliseconds that a follower needs to receive and install a snapshot.",
	"raft_rpc_requestVote":                 "Milliseconds that a follower needs to answer a vote request in a leader election.",
	"raft_rpc_processHeartbeat":            "Milliseconds that a follower needs to process a heartbeat from the leader.",
	"raft_net_getRPCType":                  "Milliseconds spent waiting for the next message from another node.",
	"raft_net_rpcDecode":                   "Milliseconds needed to decode a Raft message from another node.",
	"raft_net_rpcEnqueue":                  "Milliseconds to pass a received message to Raft's main loop.",
	"raft_net_rpcRespond":                  "Milliseconds needed to answer a Raft message from another node.",
	"raft_peers":                           "Number of nodes in the cluster, including this node.",
	"raft_state_follower":                  "Number of times that this node became a follower.",
	"raft_state_candidate":                 "Number of elections that this node started.",
	"raft_state_leader":                    "Number of elections that this node won.",
	"raft_candidate_electSelf":             "Milliseconds that this node needs to request votes in a leader election.",
	"raft_candidate_preElectSelf":          "Milliseconds that this node needs to ask whether other nodes would vote for it, before it starts an election.",
	"raft_transition_heartbeat_timeout":    "Number of times that this node did not hear from the leader within heartbeat-timeout.",
	"raft_transition_leader_lease_timeout": "Number of times that this node stepped down as the leader because it could not reach a majority of the nodes.",
	"raft_verify_leader":                   "Number of times that the leader confirmed its leadership for linearizable reads.",
	"raft_barrier":                         "Number of barriers proposed. A barrier waits until all earlier log entries are applied.",
	"raft_thread_main_saturation":          "Fraction of the time that Raft's main loop is busy. Near 1, the disk or the CPU is the bottleneck.",
	"raft_thread_fsm_saturation":           "Fraction of the time that the node is busy applying log entries. Near 1, the CPU is the bottleneck.",
}
