package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"

	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/machines"
)

// flushInterval is the recorded time between two flushes. It is the longest time that a node waits by default.
const flushInterval = time.Second

// report is the command's output.
type report struct {
	Apply, Flush time.Duration // processor time
	Hash         uint64        // of the state after the last entry
}

func main() {
	flag.Parse()
	if flag.NArg() != 2 {
		fmt.Fprintln(os.Stderr, "usage: replay RAFT_FOLDER EMPTY_FOLDER")
		os.Exit(2)
	}
	if err := run(flag.Arg(0), flag.Arg(1)); err != nil {
		fmt.Fprintln(os.Stderr, "replay:", err)
		os.Exit(1)
	}
}

func run(logDir, stateDir string) error {
	entries, err := readCommands(logDir)
	if err != nil {
		return err
	}
	state, err := openState(stateDir)
	if err != nil {
		return err
	}
	r, err := replay(state, entries)
	if err := errors.Join(err, state.Close()); err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(r)
}

// openState opens a state with the state machines of a node.
func openState(dir string) (*core.State, error) {
	mux, err := core.NewMux(machines.New(event.DefaultLimits(), slog.New(slog.DiscardHandler)).List()...)
	if err != nil {
		return nil, err
	}
	return core.Open(dir, core.Config{Machines: mux})
}

// readCommands returns the entries with commits. The log must still have its first entry.
func readCommands(dir string) (entries []raft.Log, err error) {
	log, err := raftlog.Open(dir, raftlog.Config{})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	last, err := log.LastIndex()
	for index := uint64(1); index <= last && err == nil; index++ {
		var entry raft.Log
		err = log.GetLog(index, &entry)
		if entry.Type == raft.LogCommand {
			entries = append(entries, entry)
		}
	}
	return entries, err
}

func replay(state *core.State, entries []raft.Log) (r report, _ error) {
	runtime.LockOSThread()
	began, flushed := threadTime(), int64(0)
	for i, entry := range entries {
		if _, err := state.Apply(entry.Index, entry.Term, entry.Data); err != nil {
			return r, err
		}
		state.Publish()
		state.Notify()
		header, _ := core.DecodeEntry(entry.Data) // Apply has decoded it
		if header.Stamp-flushed < int64(flushInterval) && i < len(entries)-1 {
			continue
		}
		before := threadTime()
		if err := state.Freeze().Run(); err != nil {
			return r, err
		}
		r.Flush += threadTime() - before
		flushed = header.Stamp
	}
	r.Apply, r.Hash = threadTime()-began-r.Flush, state.Durable().Hash
	return r, nil
}

// threadTime returns the processor time that the calling thread has used.
func threadTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // fails only for an unknown clock
	return time.Duration(t.Nano())
}
