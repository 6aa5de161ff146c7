package saferules

import (
	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// Field numbers. Each name begins with its message's.
const (
	commitEach = 6
	commitOps  = 7

	appendFailIfDuplicate = 5
	startConflict         = 6
	startSameWorkflow     = 17
	updateSameName        = 20
	laterIDPerTime        = 4

	transactionCompare = 1
	keyOpGet           = 3

	definitionName = 1

	scheduleSpec        = 2
	scheduleLimitCounts = 4
	specAction          = 16
	actionStart         = 4

	subscriptionConfig = 2
	subscriptionForce  = 3
	subscriptionEnsure = 4
	subscriptionLinked = 5
	configTarget       = 17
	configOnLoss       = 19
	targetWorkflow     = 4
	targetSignal       = 5
	targetMaker        = 7
	targetSameWorkflow = 9
)

// contents says which kinds of operations a commit has.
type contents struct {
	each        bool // the operations are independent, so a duplicate says nothing about the others
	appends     bool
	changes     bool // besides appends
	isEffects   bool // a handler's; its delivery takes effect once, whether or not its events are new
	isAdvance   bool // a run's; the rules of that run have chosen the options
	completable bool // an operation has a function in completerOf
	defines     bool
	delays      bool
}

func contentsOf(commit []byte) (c contents) {
	for f := wire.Walk(commit); f.Next(); {
		if f.Number == commitEach {
			c.each = f.Value != 0
		}
		op := wire.Walk(f.Bytes)
		if f.Number != commitOps || !op.Next() {
			continue
		}
		switch op.Number {
		case ops.Append:
			c.appends = true
		case ops.CheckStream, ops.CompareKey, ops.Once:
		case ops.Settle, ops.WriteTunnel, ops.CloseTunnel, ops.Receive:
			c.isEffects = true
		case ops.AdvanceRun:
			c.isAdvance = true
		case ops.KeyTransaction:
			c.changes = c.changes || writesKeys(op.Bytes)
		default:
			c.changes = true
			c.completable = c.completable || completerOf(op.Number) != nil
			c.defines = c.defines || defines(op.Number)
			c.delays = c.delays || op.Number == ops.AppendLater
		}
	}
	return c
}

// writesKeys reports whether a key transaction has a step that is no read.
func writesKeys(transaction []byte) bool {
	for f := wire.Walk(transaction); f.Next(); {
		if f.Number != transactionCompare && wire.Find(f.Bytes, keyOpGet).Number == 0 {
			return true
		}
	}
	return false
}

// Complete returns an encoded edri.v1.Commit with the safe options, or the reason why it is refused. It does not change
// the given bytes, and allocates nothing for a commit that needs no option and has no delayed event.
func Complete(commit []byte, stored Stored) ([]byte, error) {
	c := contentsOf(commit)
	if c.defines {
		if err := checkDefinitions(commit, stored); err != nil {
			return nil, err
		}
	}
	if c.delays {
		commit = keepPlainIDs(commit, stored)
	}
	guardsDuplicates := c.appends && c.changes && !c.each && !c.isEffects
	if c.isAdvance || !guardsDuplicates && !c.completable {
		return commit, nil
	}
	return wire.Rewrite(commit, commitOps, func(op []byte) []byte {
		f := wire.Walk(op)
		f.Next()
		if f.Number == ops.Append && guardsDuplicates {
			return wire.Rewrite(op, f.Number, func(body []byte) []byte { return withFlag(body, appendFailIfDuplicate) })
		}
		if complete := completerOf(f.Number); complete != nil {
			return wire.Rewrite(op, f.Number, complete)
		}
		return op
	}), nil
}

// keepPlainIDs removes id_per_time from each delayed event that repeats one with a plain id.
func keepPlainIDs(commit []byte, stored Stored) []byte {
	return wire.Rewrite(commit, commitOps, func(op []byte) []byte {
		if later := wire.Find(op, ops.AppendLater); later.Number == 0 || !stored.RepeatsPlainID(later.Bytes) {
			return op
		}
		return wire.Rewrite(op, ops.AppendLater, func(later []byte) (plain []byte) {
			for f := wire.Walk(later); f.Next(); {
				if f.Number != laterIDPerTime {
					plain = f.Append(plain)
				}
			}
			return plain
		})
	})
}

// completerOf returns the function that sets the options of an operation, or nil.
func completerOf(op uint32) func(body []byte) []byte {
	switch op {
	case ops.StartRun:
		return completeStart
	case ops.UpdateRun:
		return completeUpdate
	case ops.CreateSchedule:
		return completeSchedule
	case ops.UpdateSchedule:
		return completeScheduleUpdate
	case ops.CreateSubscription, ops.UpdateSubscription:
		return completeSubscription
	}
	return nil
}

func withFlag(message []byte, number uint32) []byte {
	return wire.Insert(message, number, wire.AppendBool(nil, number, true))
}

func completeStart(start []byte) []byte {
	if wire.Find(start, startConflict).Value != uint64(edriv1.StartRun_USE) {
		return start
	}
	return withFlag(start, startSameWorkflow)
}

func completeUpdate(update []byte) []byte { return withFlag(update, updateSameName) }

func completeSchedule(schedule []byte) []byte {
	return wire.Rewrite(schedule, scheduleSpec, func(spec []byte) []byte {
		return wire.Rewrite(spec, specAction, func(action []byte) []byte {
			return wire.Rewrite(action, actionStart, completeStart)
		})
	})
}

// completeSubscription leaves out the subscriptions of links, since the links report their own losses.
func completeSubscription(subscription []byte) []byte {
	if wire.Find(subscription, subscriptionLinked).Value != 0 {
		return subscription
	}
	subscription = wire.Insert(subscription, subscriptionConfig, wire.AppendMessage(nil, subscriptionConfig, ""))
	return wire.Rewrite(subscription, subscriptionConfig, func(config []byte) []byte {
		config = wire.Rewrite(config, configTarget, completeTarget)
		return wire.Insert(config, configOnLoss, wire.AppendBytes(nil, configOnLoss, event.OnLossAlarm))
	})
}

// completeTarget leaves out a target with a maker, which the client has read from the cluster. A change would make the
// caller its maker.
func completeTarget(target []byte) []byte {
	has := func(number uint32) bool { return len(wire.Find(target, number).Bytes) > 0 }
	if !has(targetWorkflow) || !has(targetSignal) || has(targetMaker) {
		return target
	}
	return withFlag(target, targetSameWorkflow)
}
