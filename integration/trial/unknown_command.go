package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

const (
	newerLevel = core.FeatureLevel + 1
	newerOp    = 99 // the last, which no part of edri has
	sendPause  = 50 * time.Millisecond
)

// newer executes the command that edri-server does not know: it counts how often
// it was given.
type newer struct{ step uint64 }

// machines returns the machines of edri-server, and the newer one from its level on.
func (t trial) machines(own *core.Mux) (*core.Mux, error) {
	if uint32(t.level) < newerLevel {
		return own, nil
	}
	step := uint64(1)
	if t.wrong {
		step = 2
	}
	mux, err := own.With(newer{step})
	if err != nil {
		return nil, fmt.Errorf("make the newer command: %w", err)
	}
	return mux, nil
}

// StateMachine implements core.Machine.
func (n newer) StateMachine() core.StateMachine {
	decode := func(b []byte) ([]byte, error) { return b, nil }
	check := func([]byte) error { return nil }
	return core.StateMachine{Name: "trial", Ops: []core.Row{core.Op(newerOp, "trial", decode, check, n.count).Since(newerLevel)}}
}

func (n newer) count(tx *core.Tx, _ []byte) ([]byte, error) {
	key := []byte("count")
	row, err := tx.Get(key)
	if err != nil {
		return nil, err
	}
	count, _ := binary.Uvarint(row)
	tx.Put(key, binary.AppendUvarint(nil, count+n.step))
	return nil, nil
}

// newerCommit is an edri.v1.Commit with the newer command: field 7, the operation,
// with field 99, which is empty.
var newerCommit = []byte{7<<3 | 2, 3, newerOp<<3&0x7f | 2 | 0x80, newerOp >> 4, 0}

// sendNewer gives the newer command until ctx ends, and tells when its fate changes.
func sendNewer(ctx context.Context, node *consensus.Node, logger *slog.Logger) {
	told := ""
	for ctx.Err() == nil {
		done := make(chan string, 1)
		node.Submit([][]byte{newerCommit}, func(_ int, _ []byte, err *event.Error) {
			if err != nil {
				done <- "refused: " + err.Error()
			} else {
				done <- "executed"
			}
		})
		if fate := <-done; fate != told {
			logger.Info("newer command "+fate, "level", newerLevel)
			told = fate
		}
		select {
		case <-ctx.Done():
		case <-time.After(sendPause):
		}
	}
}
