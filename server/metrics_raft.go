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
	"raft_leader_lastContact":              "Milliseconds since a majority answered. At lease-timeout the leader steps down.",
	"raft_leader_oldestLogAge":             "Age of the oldest entry, in milliseconds.",
	"raft_leader_dispatchLog":              "Milliseconds to write a batch.",
	"raft_leader_dispatchNumLogs":          "Entries in the last written batch.",
	"raft_leader_syncLog":                  "Milliseconds to sync a batch, in parallel with replication.",
	"raft_commitTime":                      "Milliseconds from proposal to commit.",
	"raft_apply":                           "Proposed entries.",
	"raft_commitNumLogs":                   "Entries that were committed together.",
	"raft_fsm_enqueue":                     "Milliseconds that entries wait before they are applied.",
	"raft_fsm_applyBatch":                  "Milliseconds to apply a batch.",
	"raft_fsm_applyBatchNum":               "Entries in an applied batch.",
	"raft_fsm_restore":                     "Milliseconds to switch to a received snapshot.",
	"raft_fsm_lastRestoreDuration":         "Milliseconds of the last switch to a snapshot.",
	"raft_snapshot_takeSnapshot":           "Milliseconds of a whole snapshot. It blocks nothing.",
	"raft_snapshot_create":                 "Milliseconds to start a snapshot.",
	"raft_fsm_snapshot":                    "Milliseconds to take a snapshot.",
	"raft_snapshot_persist":                "Milliseconds that a snapshot waits for the flush.",
	"raft_compactLogs":                     "Milliseconds to shorten the log.",
	"raft_removeOldLogs":                   "Milliseconds to empty the log after a snapshot is installed.",
	"raft_replication_appendEntries_rpc":   "Milliseconds until a follower answers, by peer.",
	"raft_replication_appendEntries_logs":  "Entries sent, by peer.",
	"raft_replication_heartbeat":           "Milliseconds of a heartbeat, by peer.",
	"raft_replication_installSnapshot":     "Milliseconds to send a snapshot, by peer.",
	"raft_rpc_appendEntries":               "Milliseconds that a follower needs for entries, in all.",
	"raft_rpc_appendEntries_storeLogs":     "Milliseconds that a follower needs to sync entries.",
	"raft_rpc_appendEntries_processLogs":   "Milliseconds that a follower needs to pass entries to apply.",
	"raft_rpc_installSnapshot":             "Milliseconds that a follower needs for a snapshot.",
	"raft_rpc_requestVote":                 "Milliseconds that a follower needs for a vote.",
	"raft_rpc_processHeartbeat":            "Milliseconds that a follower needs for a heartbeat.",
	"raft_net_getRPCType":                  "Milliseconds to await a message.",
	"raft_net_rpcDecode":                   "Milliseconds to decode a message.",
	"raft_net_rpcEnqueue":                  "Milliseconds to hand a message over.",
	"raft_net_rpcRespond":                  "Milliseconds to answer a message.",
	"raft_peers":                           "Servers, including this one.",
	"raft_state_follower":                  "Changes to follower.",
	"raft_state_candidate":                 "Elections begun.",
	"raft_state_leader":                    "Elections won.",
	"raft_candidate_electSelf":             "Milliseconds to ask for votes.",
	"raft_candidate_preElectSelf":          "Milliseconds to ask for pre-votes.",
	"raft_transition_heartbeat_timeout":    "How often the leader was silent.",
	"raft_transition_leader_lease_timeout": "How often the leader lost its majority.",
	"raft_verify_leader":                   "Heartbeat rounds for linearizable reads.",
	"raft_barrier":                         "Proposed barriers.",
	"raft_thread_main_saturation":          "Load of the main loop, up to 1. The disk or the CPU limits it.",
	"raft_thread_fsm_saturation":           "Load of the apply loop, up to 1. The CPU limits it.",
}
