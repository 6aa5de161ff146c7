package cron

import (
	"encoding/binary"
	"math"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
)

// RunResumed is called in apply, with this machine's table, when a retry or a reset continues a scheduled run
// that had ended. number names the new chain. The schedule's overlap policy then counts the run again.
func (m *Machine) RunResumed(tx *core.Tx, id string, number uint64) error {
	s, err := scheduleOfRun(tx, id)
	if s != nil {
		owner{incarnation: s.incarnation}.put(tx, run{actionStart, number})
	}
	return err
}

// scheduleOfRun returns the schedule that gives its runs such an id, or nil. Runs of backfills do not count.
func scheduleOfRun(tx *core.Tx, id string) (*schedule, error) {
	for part := range strings.SplitSeq(id, "/") { // a default id has the schedule's incarnation
		incarnation, err := strconv.ParseUint(part, 10, 64)
		if err != nil {
			continue
		}
		s, found, err := load(tx, incarnation)
		if err != nil {
			return nil, err
		}
		if !found {
			continue
		}
		if rest, ok := strings.CutPrefix(id, runPrefix(string(s.name))+part+"/"); ok {
			if strings.HasPrefix(rest, kindBackfilled.String()) {
				return nil, nil
			}
			return s, nil
		}
	}
	return scheduleWithRunID(tx, id)
}

// scheduleWithRunID returns the first schedule all of whose runs have this id, or nil.
func scheduleWithRunID(tx *core.Tx, id string) (*schedule, error) {
	keys, err := keysOf(tx, []byte{kindState}, []byte{kindState + 1}, math.MaxInt)
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		s, found, err := load(tx, binary.BigEndian.Uint64(key[1:]))
		if err != nil {
			return nil, err
		}
		if found && s.spec.exclusive() && s.spec.runs("") == id {
			return s, nil
		}
	}
	return nil, nil
}
