package core

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/edri-io/edri/core/internal/archived"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// The replicated settings, which are changed by commits. Their initial values come from the configuration of the
// cluster's first leader.
const (
	// SettingWindow is the number of recent events among which duplicates are detected by their source and id.
	SettingWindow = "dedup_window"
	// SettingSegmentBytes is how many bytes of records fill one file (segment) of the journal. A change takes effect
	// with the next event.
	SettingSegmentBytes = "segment_bytes"
	// SettingRetentionAge is the maximum age of an event, in nanoseconds. 0 means no limit.
	SettingRetentionAge = "retention_age"
	// SettingRetentionBytes is the maximum total size of the journal's records. 0 means no limit.
	SettingRetentionBytes = "retention_bytes"
	// SettingRetentionEvents is the maximum number of events to keep. 0 means no limit.
	SettingRetentionEvents = "retention_events"
	// SettingPaused is 1 after a restore, until an operator resumes the cluster. While it is 1, no due work starts
	// automatically, and retention deletes nothing.
	SettingPaused = "paused"
	// SettingArchiveKeep is how far back a restore from the archive can go, in nanoseconds.
	SettingArchiveKeep = "archive_keep"

	// SettingKeepRunHistory is 1 if the history, output and requests of a workflow run stay when the run is deleted.
	SettingKeepRunHistory = "keep_run_history"
	// settingErased and settingErasedLog store the journal position and the Raft index of the last erasure. Only
	// applier.erase sets them.
	settingErased    = "erased"
	settingErasedLog = "erased_log"
	// settingErasedIncarnation stores the value that the counter of unique ids (Tx.Incarnation) had at the last
	// erasure. SettingCommit cannot set it.
	settingErasedIncarnation = "erased_incarnation"
)

// settings lists every setting with its minimum and maximum value.
var settings = map[string]struct{ least, most uint64 }{
	SettingWindow:            {1, MaxWindow},
	SettingSegmentBytes:      {1, 1 << 40},
	SettingRetentionAge:      {0, math.MaxInt64},
	SettingRetentionBytes:    {0, math.MaxInt64},
	SettingRetentionEvents:   {0, math.MaxInt64},
	SettingKeepRunHistory:    {0, 1},
	SettingPaused:            {0, 1},
	SettingArchiveKeep:       {uint64(time.Second), uint64(100 * 365 * 24 * time.Hour)},
	settingErased:            {0, math.MaxInt64},
	settingErasedIncarnation: {0, math.MaxUint64},
	settingErasedLog:         {0, math.MaxInt64},
}

// MostOf returns the highest allowed value of a setting, or 0 if the setting is unknown.
func MostOf(setting string) uint64 { return settings[setting].most }

// SettingCommit returns the commit that changes a replicated setting. An unknown name or a value out of range fails
// with the error code invalid.
func SettingCommit(name string, value uint64, waiter uint64) []byte {
	body := wire.AppendBytes(nil, 1, name)
	body = wire.AppendUint(body, 2, value)
	return InternalCommit(ops.Setting, body, waiter)
}

func (c *applier) set(name string, value uint64) error {
	bounds, known := settings[name]
	switch {
	case !known || strings.HasPrefix(name, settingErased) || name == SettingPaused && c.meta.Feature < feature.PausedRestore,
		name == SettingKeepRunHistory && c.meta.Feature < feature.RunsTakeData,
		name == SettingArchiveKeep && c.meta.Feature < feature.Archive:
		return event.Errorf(event.CodeInvalid, "unknown setting %q", name)
	case value < bounds.least || value > bounds.most:
		return event.Errorf(event.CodeInvalid, "%s is %d, must be %d to %d", name, value, bounds.least, bounds.most)
	}
	if err := c.checkLimit(name, value); err != nil {
		return err
	}
	c.table(c.tables.Settings).Put([]byte(name), rows.BE8(value))
	switch name {
	case SettingWindow:
		c.recent.SetSize(value)
	case SettingSegmentBytes:
		c.segmentBytes = int64(value)
	case SettingPaused:
		c.paused.Store(value != 0)
	}
	return c.auditSetting(name, value)
}

// loadSetting reads a setting from the state. If the setting is not set, it returns the given default.
func (c *applier) loadSetting(name string, other uint64) (uint64, error) {
	row, err := c.tx.Get(c.tables.Settings, []byte(name))
	if err != nil {
		return 0, fmt.Errorf("read setting: %w", err)
	}
	if row == nil {
		return other, nil
	}
	return decodeSetting(name, row)
}

func decodeSetting(name string, row []byte) (uint64, error) {
	bounds := settings[name]
	if len(row) != 8 || rows.Uint64(row) < bounds.least || rows.Uint64(row) > bounds.most {
		return 0, fmt.Errorf("%w: setting %s: %x", rows.ErrCorrupt, name, row)
	}
	return rows.Uint64(row), nil
}

// Setting returns a replicated setting and whether it was ever set.
func (v *View) Setting(name string) (value uint64, set bool, err error) {
	row, err := v.state.Get(v.tables.Settings, []byte(name))
	if err != nil {
		return 0, false, fmt.Errorf("read setting: %w", err)
	}
	if row == nil {
		return 0, false, nil
	}
	value, err = decodeSetting(name, row)
	return value, true, err
}

// KeepsRunHistory reports whether the data of a workflow run stays when the run is deleted.
func (v *View) KeepsRunHistory() (bool, error) {
	keeps, _, err := v.Setting(SettingKeepRunHistory)
	return keeps != 0 || v.Feature < feature.RunsTakeData, err
}

// KeepsRunHistory is like View.KeepsRunHistory.
func (t *Tx) KeepsRunHistory() (bool, error) {
	keeps, err := t.applier.loadSetting(SettingKeepRunHistory, 0)
	return keeps != 0 || t.Feature() < feature.RunsTakeData, err
}

const (
	// DefaultWindow is the default number of recent events among which duplicates are detected by their source and id.
	DefaultWindow = 1_000_000
	// MaxWindow is the largest number of recent events that duplicate detection can cover (SettingWindow). Each event
	// takes 18 bytes of memory.
	MaxWindow = 10_000_000
)

// Archive returns the replicated state of the archive.
func (v *View) Archive() (Archive, error) {
	keep, _, err := v.Setting(SettingArchiveKeep)
	if err != nil {
		return Archive{}, err
	}
	return archived.Read(&v.archiveReader, time.Duration(keep))
}
