package frames

import (
	"cmp"
	"io"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/tunnelmsg"
)

// ackDelay is how long a live tunnel's receiver waits for more frames before it acknowledges a few.
const ackDelay = 20 * time.Millisecond

// receiver is the direction towards an End.
//
//	taken ≤ read ≤ have
//	  │      │      └ has arrived
//	  │      └ was returned by Next
//	  └ the sender may forget it
type receiver struct {
	queue             []Frame // after read, without the half-close
	held              int     // cost of queue
	have, read, taken uint64
	closed            bool   // the frame have is the half-close
	discards          bool   // frames are read as they arrive
	file              []byte // the last description of a file
	reader            *reader
	// given and beforeGiven are the last two messages that the program has received.
	given, beforeGiven uint64
	onRestart          func(count int)

	window window
	// unreported is the cost of the frames that were read since the last ack.
	unreported int
	// due says that an ack is to be sent, with resume or without.
	due, resume bool
	timer       timer
}

func (e *End) beginReceiving() {
	r := &e.in
	r.have = max(e.cfg.After, e.cfg.Mark.Read)
	r.read, r.taken, r.due = r.have, r.have, e.cfg.Kept
	r.window.adjust(false)
}

func (e *End) arrivedLocked(f *Frame) {
	r := &e.in
	if f.Number != r.have+1 || r.closed || r.held > 2*MaxWindow {
		e.ackSoonLocked(true) // the sender does not know where this end is
		return
	}
	r.have++
	switch {
	case f.Kind == KindClose:
		r.closed = true
		e.readLocked(0)
	case r.discards:
		r.read++
		e.readLocked(f.Cost())
	default:
		r.queue = append(r.queue, Frame{Number: f.Number, Kind: f.Kind, Data: clone(f.Data)})
		r.held += f.Cost()
	}
	if e.cfg.Kept {
		r.due, e.commit.answers = true, true
		e.readyLocked()
	}
}

// readLocked notes that frames of this cost have left the queue.
func (e *End) readLocked(cost int) {
	r := &e.in
	r.unreported += cost
	switch {
	case e.cfg.Kept:
		if r.due && r.held <= r.window.bytes()/2 {
			e.readyLocked()
		}
	case !e.cfg.Confirm || r.discards:
		e.takenLocked(r.read)
	case r.taken == r.read:
		e.takenLocked(r.taken) // the half-close needs no confirmation
	}
}

func (e *End) takenLocked(number uint64) {
	r := &e.in
	r.taken = number
	if r.closed && number+1 == r.have {
		r.taken = r.have
	}
	e.ackSoonLocked(r.unreported >= r.window.bytes()/4 || r.closed && r.taken == r.have || r.discards)
}

func (e *End) ackSoonLocked(now bool) {
	switch {
	case e.left:
	case now:
		e.in.due = true
		e.readyLocked()
	case !e.in.timer.armed:
		e.in.timer.set(ackDelay, func() {
			e.mu.Lock()
			defer e.mu.Unlock()
			e.in.timer.rang()
			e.ackSoonLocked(true)
		})
	}
}

// ackLocked returns the ack that is due. A kept tunnel's ack waits until there is room.
func (e *End) ackLocked() (Ack, bool) {
	r := &e.in
	if !r.due || e.cfg.Kept && (r.closed || r.held > r.window.bytes()/2) {
		return Ack{}, false
	}
	if r.unreported > 0 {
		r.window.adjust(r.unreported >= smallWindow/4)
	}
	a := Ack{Have: r.have, Taken: r.taken, Window: uint64(r.window.bytes()), Resume: r.resume, Closed: r.closed}
	if e.cfg.Kept {
		a.Window, a.Restarts = uint64(max(r.window.bytes()-r.held, 1)), !e.cfg.Handler
	}
	if r.resume {
		a.Forgotten = e.out.forgottenMessages()
	}
	r.due, r.resume, r.unreported = false, false, 0
	return a, true
}

// skipForgottenLocked handles a sender that no longer has frames which this end lacks. An earlier
// caller has taken them.
func (e *End) skipForgottenLocked(forgotten uint64) {
	switch r := &e.in; {
	case forgotten <= r.have:
	case r.have == 0 && e.cfg.Again:
		r.have, r.read, r.taken = forgotten, forgotten, forgotten
	default:
		e.stopLocked(event.Errorf(event.CodeBroken, "frames %d to %d are gone: a live tunnel delivers each frame once", r.have+1, forgotten))
	}
}

// awaitLocked waits for a message in the queue. It returns io.EOF after the last.
func (e *End) awaitLocked() error {
	for len(e.in.queue) == 0 {
		switch {
		case e.stopped != nil:
			return e.stopped
		case e.ended && e.left && (e.cfg.Handler || !e.in.closed):
			return cmp.Or(e.result, io.EOF)
		case e.in.closed:
			return io.EOF
		}
		e.changed.Wait()
	}
	return nil
}

func (e *End) popLocked() Frame {
	r := &e.in
	f := r.queue[0]
	r.queue[0], r.queue = Frame{}, r.queue[1:]
	r.held -= f.Cost()
	r.read = f.Number
	if f.Kind == tunnelmsg.MessageFile {
		r.file = f.Data
	}
	e.readLocked(f.Cost())
	return f
}

// Next returns the next message, which the caller owns. It returns io.EOF after the other end's
// half-close, and if the tunnel has ended well. Without OnRestart, it never gets past a restart.
func (e *End) Next() (Frame, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.awaitLocked(); err != nil {
		return Frame{}, err
	}
	if e.in.queue[0].Kind == KindRestart && e.in.onRestart == nil {
		return Frame{}, RestartRefused()
	}
	return e.popLocked(), nil
}

// OnRestart sets the function that receivers of values and bytes call for a restart. It gets how many of the
// receiver's last messages are taken back.
func (e *End) OnRestart(f func(count int)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.in.onRestart = f
}

// restarted tells the program of a restart. withFiles says that its messages include the descriptions of files.
func (e *End) restarted(f *Frame, withFiles bool) error {
	r, err := restartOf(f)
	if !withFiles {
		r.Count -= r.Files
	}
	e.mu.Lock()
	tell := e.in.onRestart
	e.mu.Unlock()
	if err == nil && tell != nil {
		tell(r.Count)
	}
	return err
}

// Confirm lets the sender forget the frames up to a number; see Config.Confirm.
func (e *End) Confirm(number uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if number = min(number, e.in.read); !e.cfg.Kept && number > e.in.taken {
		e.takenLocked(number)
	}
}

// discardLocked drops all messages that were not read, and all later ones.
func (e *End) discardLocked() {
	e.in.discards = true
	for len(e.in.queue) > 0 {
		e.popLocked()
	}
	e.readLocked(0)
}

// Wait discards messages until the tunnel has ended, and returns the outcome.
func (e *End) Wait() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.discardLocked()
	for !e.ended && e.stopped == nil {
		e.changed.Wait()
	}
	if !e.ended {
		return e.stopped
	}
	e.leaveLocked()
	return e.result
}
