package bench

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// AppendConfig has the settings of Append. The zero value of a field stands for its
// default.
type AppendConfig struct {
	// Cluster says how to reach the cluster. Servers are required; GiveUpAfter is 10 s by default.
	Cluster client.Config
	// Producers are the numbers k of closed-loop producers to measure, each 1 to
	// 65536. Default 1, 64, 256, 1024.
	Producers []int
	// EventBytes is the size of each event's data. Default 256, at most 1 MiB.
	EventBytes int
	// Rounds is how often each k is measured. Default 3.
	Rounds int
	// Duration is how long each measurement lasts, after Warmup. Default 3 s.
	Duration time.Duration
	// Warmup is run before each measurement and not counted. Default 500 ms.
	Warmup time.Duration
	// LimitDir is a folder on the file system of the data directories; the
	// disk's own limit is measured in files made, and removed, there. Default ""
	// does not measure the limit.
	LimitDir string
	// LimitDirs are three folders, one for each file, where the nodes' data
	// directories are on three file systems; it goes before LimitDir.
	LimitDirs []string
	// Progress is told of each measurement as it ends. Default: nobody.
	Progress func(line string)
}

// ReadConfig has the settings of Read.
type ReadConfig struct {
	// Cluster says how to reach the cluster. Servers are required; GiveUpAfter is 10 s by default.
	Cluster client.Config
	// Limit is how many events each scan reads at most. Default 0: all.
	Limit uint64
	// Rounds is how often the scan is run. Default 3.
	Rounds int
	// Stream, Type and Source restrict the scan; empty does not.
	Stream, Type, Source string
	// Types restricts the scan to events of any of these types, and of Type if given.
	Types []string
	// Reverse scans from the last event to the first.
	Reverse bool
	// Progress is told of each scan as it ends. Default: nobody.
	Progress func(line string)
}

// DeliverConfig has the settings of Deliver. The zero value of a field stands for its
// default.
type DeliverConfig struct {
	// Cluster says how to reach the cluster. Servers are required; GiveUpAfter is 10 s by default.
	Cluster client.Config
	// Credits are the numbers k of credits, and of producers beside them, to measure,
	// each 1 to 65536. Default 1, 64, 256.
	Credits []int
	// EventBytes is the size of each event's data. Default 256, at most 1 MiB.
	EventBytes int
	// HandlerAppends is how many events of that size the handler appends with each acknowledgement
	// while it drains a backlog. Default 0, at most 100.
	HandlerAppends int
	// Rounds is how often each k is measured. Default 1.
	Rounds int
	// Duration is how long a backlog is drained at most. Default 20 s.
	Duration time.Duration
	// AppendDuration is how long appends, and requests, are measured, after Warmup.
	// Default 5 s and 500 ms.
	AppendDuration, Warmup time.Duration
	// MaxBacklog is how many events are appended for a backlog at most, so that it
	// may be drained before Duration. Default 500,000.
	MaxBacklog int
	// LiveRate is how many events are appended a second for LiveDuration, to measure
	// how soon they are delivered. Default 1,000 and 5 s.
	LiveRate     int
	LiveDuration time.Duration
	// Progress is told of each measurement as it ends. Default: nobody.
	Progress func(line string)
}

const (
	defaultEventBytes = 256
	defaultRounds     = 3
	defaultDuration   = 3 * time.Second
	defaultWarmup     = 500 * time.Millisecond
	defaultGiveUp     = 10 * time.Second
	maxHandlerAppends = 100
	maxProducers      = 1 << 16
)

var defaultProducers = []int{1, 64, 256, 1024}

// normalize returns c with its defaults in place, or an error if a field is invalid.
func (c AppendConfig) normalize() (AppendConfig, error) {
	if err := normalizeCluster(&c.Cluster, &c.Progress); err != nil {
		return c, err
	}
	if len(c.Producers) == 0 {
		c.Producers = slices.Clone(defaultProducers)
	}
	if err := checkLevels("producers", c.Producers); err != nil {
		return c, err
	}
	setDefault(&c.EventBytes, defaultEventBytes)
	if maxBytes := event.DefaultLimits().EventData; c.EventBytes < 0 || c.EventBytes > maxBytes {
		return c, fmt.Errorf("%d bytes of event data: must be 1 to %d", c.EventBytes, maxBytes)
	}
	if len(c.LimitDirs) == 0 && c.LimitDir != "" {
		c.LimitDirs = []string{c.LimitDir, c.LimitDir, c.LimitDir}
	}
	if n := len(c.LimitDirs); n != 0 && n != limitFiles {
		return c, fmt.Errorf("%d folders for the disk's limit: must be %d", n, limitFiles)
	}
	setDefault(&c.Duration, defaultDuration)
	setDefault(&c.Warmup, defaultWarmup)
	setDefault(&c.Rounds, defaultRounds)
	if c.Duration < 0 || c.Warmup < 0 || c.Rounds < 0 || c.Cluster.GiveUpAfter < 0 {
		return c, errors.New("duration, warm-up, rounds and patience must be positive")
	}
	return c, nil
}

func (c ReadConfig) normalize() (ReadConfig, error) {
	if err := normalizeCluster(&c.Cluster, &c.Progress); err != nil {
		return c, err
	}
	setDefault(&c.Rounds, defaultRounds)
	if c.Rounds < 0 || c.Cluster.GiveUpAfter < 0 {
		return c, errors.New("rounds and patience must be positive")
	}
	return c, nil
}

func (c DeliverConfig) normalize() (DeliverConfig, error) {
	if err := normalizeCluster(&c.Cluster, &c.Progress); err != nil {
		return c, err
	}
	if len(c.Credits) == 0 {
		c.Credits = []int{1, 64, 256}
	}
	if err := checkLevels("credits", c.Credits); err != nil {
		return c, err
	}
	setDefault(&c.EventBytes, defaultEventBytes)
	if maxBytes := event.DefaultLimits().EventData; c.EventBytes < 0 || c.EventBytes > maxBytes {
		return c, fmt.Errorf("%d bytes of event data: must be 1 to %d", c.EventBytes, maxBytes)
	}
	if c.HandlerAppends < 0 || c.HandlerAppends > maxHandlerAppends {
		return c, fmt.Errorf("%d appends of the handler: must be 0 to %d", c.HandlerAppends, maxHandlerAppends)
	}
	setDefault(&c.Rounds, 1)
	setDefault(&c.Duration, 20*time.Second)
	setDefault(&c.AppendDuration, 5*time.Second)
	setDefault(&c.Warmup, defaultWarmup)
	setDefault(&c.MaxBacklog, 500_000)
	setDefault(&c.LiveRate, 1000)
	setDefault(&c.LiveDuration, 5*time.Second)
	if c.Duration < 0 || c.AppendDuration < 0 || c.Warmup < 0 || c.LiveDuration < 0 || c.Rounds < 0 || c.MaxBacklog < 0 || c.Cluster.GiveUpAfter < 0 {
		return c, errors.New("durations, rounds, backlog and patience must be positive")
	}
	if c.LiveRate < 0 || c.LiveRate > 1_000_000 {
		return c, fmt.Errorf("%d events a second: must be 1 to 1000000", c.LiveRate)
	}
	return c, nil
}

// normalizeCluster checks and completes what all configs have: whom to ask, and whom to tell.
func normalizeCluster(cluster *client.Config, progress *func(string)) error {
	if len(cluster.Servers) == 0 {
		return errors.New("no server given")
	}
	setDefault(&cluster.GiveUpAfter, defaultGiveUp)
	if *progress == nil {
		*progress = func(string) {}
	}
	if cluster.Logger == nil {
		cluster.Logger = slog.New(slog.DiscardHandler)
	}
	return nil
}

// checkLevels checks the numbers of producers, or of what does their work, to measure.
func checkLevels(what string, levels []int) error {
	for _, k := range levels {
		if k < 1 || k > maxProducers {
			return fmt.Errorf("%d %s: must be 1 to %d", k, what, maxProducers)
		}
	}
	return nil
}

func setDefault[T int | time.Duration](field *T, value T) {
	if *field == 0 {
		*field = value
	}
}
