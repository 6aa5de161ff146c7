package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/consensus"
)

// nodeCollector reads the node's status when it is asked.
type nodeCollector struct {
	status            func() (consensus.Status, error)
	version, revision string
}

var _ prometheus.Collector = (*nodeCollector)(nil)

// GaugeDesc describes a series. It adds the prefix edri_ to the name.
func GaugeDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("edri_"+name, help, labels, nil)
}

var (
	descBuild     = GaugeDesc("build_info", "Always 1. The labels give the version and the source revision of the node's binary.", "version", "revision")
	descReady     = GaugeDesc("ready", "1 if the node is ready for requests: it knows the leader, has caught up, and is a voting member.")
	descLeader    = GaugeDesc("leader", "1 if the node is the leader.")
	descTerm      = GaugeDesc("term", "Current Raft term, which increases with every leader election.")
	descCommitted = GaugeDesc("commit_index", "Raft index of the last committed entry.")
	descApplied   = GaugeDesc("applied_index", "Index of the last Raft log entry that this node has applied to its database.")
	descDurable   = GaugeDesc("durable_index", "Index of the last Raft log entry whose changes this node has flushed to its database on disk.")
	descFirst     = GaugeDesc("journal_first_position", "Position of the first readable event.")
	descLast      = GaugeDesc("journal_last_position", "Position of the last event in the event history, or 0 if there is no event yet.")
	descWindow    = GaugeDesc("dedup_window_seconds", "Age of the oldest event in the deduplication window, within which a repeated event is recognized.")
	descMembers   = GaugeDesc("members", "Number of cluster members that this node knows.")
	descAlarms    = GaugeDesc("alarms", "Number of active alarms on this node.")
	descAge       = GaugeDesc("pulse_age_seconds", "Time since this node received a health report from the given cluster member.", "member")
	descSkew      = GaugeDesc("clock_skew_seconds", "How far a node's clock is ahead of the median clock of the voting nodes.", "member")
	descFeature   = GaugeDesc("feature_level", "The cluster's feature level, which rises after all nodes are upgraded.")
	descDiverged  = GaugeDesc("state_diverged", "1 if this node and another node have different data after applying the same writes.")
	descPaused    = GaugeDesc("paused", "1 if the cluster was restored with --paused and is not resumed yet.")
	descBinary    = GaugeDesc("binary_feature_level", "Highest feature level that a node's binary supports.", "member")
	descHashed    = GaugeDesc("state_hash_index", "Raft index at which a node last hashed its state for comparison with other nodes, or 0.", "member")
	descDiskFree  = GaugeDesc("disk_free_bytes", "Free space on the disk that holds a node's data directory.", "member")
	descReserve   = GaugeDesc("disk_reserve_bytes", "Disk space that a node must keep free (the setting disk-reserve).", "member")
	descStalled   = GaugeDesc("stalled", "1 if a node's write to its Raft log hangs.", "member")
)

// Describe implements prometheus.Collector.
func (c *nodeCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descBuild, descReady, descLeader, descTerm, descCommitted,
		descApplied, descDurable, descFirst, descLast, descWindow, descMembers, descAlarms, descAge, descSkew, descStalled,
		descDiskFree, descReserve, descFeature, descDiverged, descPaused, descBinary, descHashed,
		descScrubBytes, descScrubRounds, descScrubDamaged, descScrubComplete} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *nodeCollector) Collect(ch chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	gauge(descBuild, 1, c.version, c.revision)
	s, err := c.status()
	if err != nil {
		ch <- prometheus.NewInvalidMetric(descReady, err)
		return
	}
	gauge(descReady, oneIf(s.NotReady == ""))
	gauge(descLeader, oneIf(s.Role == "leader"))
	gauge(descTerm, float64(s.Term))
	gauge(descCommitted, float64(s.CommitIndex))
	gauge(descApplied, float64(s.AppliedIndex))
	gauge(descDurable, float64(s.DurableIndex))
	gauge(descFirst, float64(s.FirstPosition))
	gauge(descLast, float64(s.LastPosition))
	gauge(descWindow, s.WindowAge.Seconds())
	gauge(descMembers, float64(len(s.Members)))
	gauge(descAlarms, float64(len(s.Alarms)))
	gauge(descFeature, float64(s.FeatureLevel))
	gauge(descDiverged, oneIf(s.Diverged))
	gauge(descPaused, oneIf(s.Paused))
	collectScrub(ch, s.Scrub)
	for _, member := range s.Members {
		collectPulse(gauge, member.ServerID, member.Pulse)
	}
}

// collectPulse reports a member's health as this node knows it.
func collectPulse(gauge func(*prometheus.Desc, float64, ...string), member string, p consensus.Pulse) {
	if p.ClockKnown {
		gauge(descSkew, p.ClockSkew.Seconds(), member)
	}
	if !p.Known {
		return
	}
	gauge(descAge, p.Age.Seconds(), member)
	gauge(descStalled, oneIf(p.Stalled), member)
	gauge(descBinary, float64(p.FeatureLevel), member)
	gauge(descHashed, float64(p.Checkpoint.Index), member)
	if p.DiskTotal > 0 {
		gauge(descDiskFree, float64(p.DiskFree), member)
		gauge(descReserve, float64(p.DiskReserve), member)
	}
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
