package saferules

import (
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// Stored has the delayed events that the node knows, and the definitions as far as the caller may change them.
type Stored interface {
	// Schedule returns the encoded edri.v1.ScheduleSpec, or nil, and how often the schedule has fired.
	Schedule(name string) (spec []byte, fired uint64)
	// Subscription returns the encoded edri.v1.SubscriptionConfig, or nil.
	Subscription(name string) []byte
	// CheckWhere refuses a where that misreads the stored events. The subscription has only its name and its selection.
	CheckWhere(s *event.Subscription) error
	// RepeatsPlainID is cron.RepeatsPlainID, for an encoded edri.v1.AppendLater.
	RepeatsPlainID(later []byte) bool
}

func defines(op uint32) bool {
	switch op {
	case ops.CreateSchedule, ops.UpdateSchedule, ops.CreateSubscription, ops.UpdateSubscription, ops.CreateBucket:
		return true
	}
	return false
}

// checkDefinitions refuses a commit with a definition that is certainly a mistake.
func checkDefinitions(commit []byte, stored Stored) (err error) {
	for f := wire.Walk(commit); err == nil && f.Next(); {
		op := wire.Walk(f.Bytes)
		if f.Number != commitOps || !op.Next() {
			continue
		}
		switch op.Number {
		case ops.CreateSchedule, ops.UpdateSchedule:
			err = checkSchedule(op.Number, op.Bytes, stored)
		case ops.CreateSubscription, ops.UpdateSubscription:
			err = checkSubscription(op.Number, op.Bytes, stored)
		case ops.CreateBucket:
			err = checkNewName("bucket", string(wire.Find(op.Bytes, definitionName).Bytes))
		}
	}
	return err
}

func checkNewName(what, name string) error {
	if name != strings.TrimSpace(name) {
		return event.Errorf(event.CodeInvalid, "%s %.255q: a name must not begin or end with a space", what, name)
	}
	return nil
}
