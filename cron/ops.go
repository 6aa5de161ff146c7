package cron

import "github.com/edri-io/edri/internal/format/wire"

// createOp is an edri.v1.CreateSchedule. Here and below, bytes alias the message.
type createOp struct {
	name   []byte
	spec   []byte
	paused bool
	note   []byte
}

// updateOp is an edri.v1.UpdateSchedule.
type updateOp struct {
	name, spec []byte
	revision   uint64
	limitInAll bool
}

// pauseOp is an edri.v1.PauseSchedule.
type pauseOp struct {
	name   []byte
	paused bool
	note   []byte
}

// backfillOp is an edri.v1.BackfillSchedule.
type backfillOp struct {
	name     []byte
	from, to int64
	overlap  overlap
}

// stopOp is an edri.v1.StopBackfill.
type stopOp struct {
	name  []byte
	batch uint64
}

// laterOp is an edri.v1.AppendLater.
type laterOp struct {
	stream, event []byte
	at, delay     int64
	idPerTime     bool
}

// cancelOp is an edri.v1.CancelLater.
type cancelOp struct {
	source, id []byte
	missingOK  bool
}

func decodeCreate(b []byte) (o createOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetBytes(&o.spec)
		case 3:
			f.SetBool(&o.paused)
		case 4:
			f.SetBytes(&o.note)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeUpdate(b []byte) (o updateOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetBytes(&o.spec)
		case 3:
			f.SetUint64(&o.revision)
		case 4:
			f.SetBool(&o.limitInAll) // the API leaves out FROM_NOW
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// decodeName reads an edri.v1.DeleteSchedule or TriggerSchedule.
func decodeName(b []byte) (name []byte, err error) {
	f := wire.Walk(b)
	for f.Next() {
		if f.Number == 1 {
			f.SetBytes(&name)
		} else {
			f.Unknown()
		}
	}
	return name, f.Err()
}

func decodePause(b []byte) (o pauseOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetBool(&o.paused)
		case 3:
			f.SetBytes(&o.note)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeBackfill(b []byte) (o backfillOp, err error) {
	var over int
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetInt64(&o.from)
		case 3:
			f.SetInt64(&o.to)
		case 4:
			f.SetInt(&over)
		default:
			f.Unknown()
		}
	}
	o.overlap = overlap(over)
	return o, f.Err()
}

func decodeStop(b []byte) (o stopOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			f.SetUint64(&o.batch)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeLater(b []byte) (o laterOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.stream)
		case 2:
			f.SetBytes(&o.event)
		case 3:
			f.SetInt64(&o.at)
		case 4:
			f.SetBool(&o.idPerTime)
		case 5:
			f.SetInt64(&o.delay)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeCancel(b []byte) (o cancelOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.source)
		case 2:
			f.SetBytes(&o.id)
		case 3:
			f.SetBool(&o.missingOK)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}
