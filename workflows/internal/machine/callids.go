package machine

import (
	"maps"
	"slices"
	"strconv"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// callLog gives a run's calls their effect ids, and compares the calls with those in the history. The files callids*,
// deploy* and replay_inputs* have its methods.
type callLog struct {
	ids      callIDs
	inputs   callInputs
	answers  answers
	recorded []callID // the calls that the replayed history records after its last reset
	made     []uint64 // the numbers of the calls that the code has made

	// The parts of the machine that it uses.
	def     *Definition
	ops     *opTable
	outcome *outcome
	replay  *replay
	rules   *rules
	run     *run.Run
}

// callIDs has the hashes of a run's steps, requests, children, spawns, sent signals and delayed events.
// Each of these is a "call", and its effect id is made from its hash. From replayrules.Defaults07 on, a wait for an
// event is a call too, so that a replay compares its match.
//
//  1. A call that the history records keeps its hash, even if new code changes its input. For the
//     exception, see deploy_answers.go.
//  2. Any other call gets ids.Call with the lowest count whose hash no call of the run has.
//  3. After a reset, all unfinished calls get hashes from the reset's key.
//
// In runs from before replayrules.HashedIDs, effect ids are made from counters. Such a run still needs
// hashes: they become Start.Cause of the runs that its steps start.
type callIDs struct {
	key ids.Hash
	// This is the number that the run had before its first retry, or 0 if it was never retried. Older runs make
	// their effect ids from this number and a counter.
	number uint64
	bySeq  map[uint64]callID
	taken  map[ids.Hash]bool
	counts map[ids.Hash]uint64 // for each group of equal calls, the repeat count to try next for an unused hash
	// After a retry of the run, a later event may give the sequence number of a call, such as a step, to another
	// call. This list keeps the ids of the calls that have lost their numbers in that way.
	replaced []callID
	// unrecorded has the sequence numbers of the calls, such as steps, whose hashes the run's next commit must record.
	unrecorded []uint64
	// highest is the sequence number of the last call, such as a step, that the replayed history records.
	highest uint64
	// names has the names of the steps that the history spells out, by their checksum.
	names map[uint32]string
}

type callID struct {
	hash  ids.Hash
	name  uint32         // checksum of the call's name; see ids.NameSum
	value uint32         // lets a replay detect a renamed step; see ids.RecordedCall.Value
	input uint64         // checksum of the call's input; see ids.InputSum
	at    event.Revision // revision of the replayed event that records the call, or 0
	// beganMs is the time of that event, in milliseconds since 1970.
	beganMs int64
}

// callData distinguishes a call, such as a step or a request, from the run's other calls of the same kind and name.
type callData struct {
	name   uint32 // checksum of the call's name; see ids.NameSum
	value  uint32
	digest ids.Hash
}

func (d *callData) id() callID {
	return callID{name: d.name, value: d.value, input: ids.InputSum(d.digest)}
}

// callKinds names the kinds of calls. The names go into the hashes from which effect ids are made, so they
// must never change.
var callKinds = [...]string{opStep: changes.Step, opRequest: changes.Request, opEvent: changes.Event, opChild: changes.Child, opSend: "send"}

// identify gives a call, such as a step, the hash from which its effect id is made. The last arguments are any id,
// stream or subject that the workflow's code chose for the call.
func (l *callLog) identify(o *Op, input []byte, chosen ...string) {
	digest, value := ids.CallDigest(callKinds[o.kind], o.name, input, chosen...)
	l.identifyByDigest(o, digest, value)
}

// identifyByDigest is like identify, for a caller that already has the results of ids.CallDigest.
func (l *callLog) identifyByDigest(o *Op, digest ids.Hash, value uint32) {
	o.data = &callData{ids.NameSum(o.name), value, digest}
	if l.answers.held[o.seq] {
		return // Machine.release identifies the call, when the hashes of all earlier calls are known
	}
	l.made = append(l.made, o.seq)
	l.findShifted(o)
	l.askInput(o)
	l.ids.give(o)
}

// hashOf returns the hash from which an operation's effect id is made. All attempts have the same hash.
func (l *callLog) hashOf(o *Op) ids.Hash { return l.ids.bySeq[o.seq].hash }

func (c *callIDs) give(o *Op) {
	name, digest := o.data.name, o.data.digest
	if known, ok := c.bySeq[o.seq]; ok {
		if known.name == name {
			return
		}
		// Newly deployed code has inserted this call before calls that the history records. Free the hashes of the
		// recorded calls. Each of them then derives the same hash from its input again, and so keeps its effect id.
		for seq, id := range c.bySeq {
			if seq >= o.seq && id.at <= known.at {
				c.forget(seq)
			}
		}
	}
	count := c.counts[digest]
	hash := ids.Call(c.key, digest, count)
	for c.taken[hash] {
		count++
		hash = ids.Call(c.key, digest, count)
	}
	c.set(o.seq, callID{hash: hash, name: name, input: ids.InputSum(digest)})
	if count > 0 {
		c.counts[digest] = count + 1
	}
	c.unrecorded = append(c.unrecorded, o.seq)
}

func (c *callIDs) set(seq uint64, id callID) {
	c.reserve(id.hash)
	c.bySeq[seq] = id
}

// reserve keeps all further calls from getting a hash.
func (c *callIDs) reserve(hash ids.Hash) {
	if c.bySeq == nil {
		c.bySeq = map[uint64]callID{}
		c.taken = map[ids.Hash]bool{}
		c.counts = map[ids.Hash]uint64{}
	}
	c.taken[hash] = true
}

// spell notes a step's name, and reports whether it was unknown.
func (c *callIDs) spell(name string) bool {
	if c.names == nil {
		c.names = map[uint32]string{}
	}
	sum := ids.NameSum(name)
	_, known := c.names[sum]
	c.names[sum] = name
	return !known
}

func (c *callIDs) forget(seq uint64) {
	delete(c.taken, c.bySeq[seq].hash)
	delete(c.bySeq, seq)
	clear(c.counts)
}

// release frees the hash behind an effect id, unless a step or another call still uses the hash. This lets a call
// get the same effect id again after a deploy has changed its sequence number.
func (c *callIDs) release(hash ids.Hash) {
	for _, id := range c.bySeq {
		if id.hash == hash {
			return
		}
	}
	delete(c.taken, hash)
	clear(c.counts)
}

// begin reads the run key, from which effect ids are made, from the run's first event. If the replay has
// already read a reset, the reset's key stays.
func (c *callIDs) begin(s *run.Started) {
	if c.key.IsZero() {
		c.key = keyOr(s.Key, s.Seed, 0)
	}
}

// keyOr parses a run key, which is the hash from which a run's effect ids are made. Events from below
// feature level 5 have no key, so keyOr derives one from the given number and time.
func keyOr(key, number string, at int64) ids.Hash {
	if parsed, ok := ids.Parse(key); ok {
		return parsed
	}
	n, _ := strconv.ParseUint(number, 10, 64) // the cluster writes only valid numbers
	return ids.KeylessRun(n, at)
}

// readIDs reads the data for effect ids from a history event: the hashes of calls, and the run's key.
//
// A replay calls readIDs before the workflow's code gets the event. This matters if a reset lies between an input
// and the operations that the input causes. These operations then already use the reset's new key.
func (l *callLog) readIDs(kind string, e *event.Recorded) {
	c := &l.ids
	for _, name := range ids.NamesOf(&e.Event) {
		c.spell(name)
	}
	for call := range ids.CallsOf(&e.Event) {
		id := callID{call.Hash, call.Name, call.Value, call.Input, e.Revision, beganMs(e)}
		if !l.answerID(call.Seq, &id, e.Position) {
			continue
		}
		l.inputs.read(call.Seq, id)
		if o := l.ops.open[call.Seq]; o == nil || o.data == nil || ids.NameSum(o.name) == id.name {
			old := c.bySeq[call.Seq]
			c.set(call.Seq, id)
			switch {
			case old.at == 0:
			case l.replay.followsRetriedFailure(old.at):
				c.replaced = append(c.replaced, old)
			case old.hash != id.hash:
				c.release(old.hash)
				l.forgetHeartbeats(call.Seq, e.Revision)
			}
		}
		c.highest = max(c.highest, call.Seq)
		l.recorded = append(l.recorded, id)
	}
	l.inputs.protection.read(kind, e)
	if kind == run.KindInputChanged {
		l.inputs.noted = append(l.inputs.noted, identityOf(e.Data).Name)
	}
	if kind != run.KindReset {
		return
	}
	var reset run.ResetRecord
	_ = jsonvalue.Decode(e.Data, &reset) // Machine.apply reports invalid data later
	if reset.Retry {
		if c.number == 0 {
			c.number, _ = strconv.ParseUint(reset.From, 10, 64)
		}
		return
	}
	l.recorded = nil
	*c = callIDs{key: keyOr(reset.Key, reset.From, e.Time.UnixNano()), names: c.names}
	for _, seq := range slices.Sorted(maps.Keys(l.ops.open)) {
		if o := l.ops.open[seq]; o.data != nil && o.state != opHeld {
			c.give(o)
		}
	}
}

// cutIDs is called when a replay reaches a reset. It forgets the hashes of effect ids that the new run does not use.
func (l *callLog) cutIDs(cut event.Revision, reset *run.ResetRecord) {
	c := &l.ids
	firstFailure := slices.Min(append([]event.Revision{cut}, reset.Failures...))
	l.cutInputs(cut, firstFailure, reset.Retry)
	c.forgetReplaced(cut)
	c.highest = 0
	for seq, id := range c.bySeq {
		switch {
		case !reset.Retry && id.at == 0 && l.ops.open[seq] == nil:
			// The call has finished before the reset, so its effect id came from the old run's key.
			c.forget(seq)
		case seq > l.ops.last && firstFailure <= id.at && id.at < cut:
			// The call came after a failure that the run's retry discards.
			c.forget(seq)
		case id.at != 0:
			c.highest = max(c.highest, seq)
		}
	}
}

// findShifted lets a step or another call keep its effect id after a retry of the run, even if the history has the
// call under a higher sequence number.
//
// The numbers shift because the retry leaves out the operations with which the code reacted to the failure. Later
// calls of other coroutines then get lower numbers.
func (l *callLog) findShifted(o *Op) {
	if len(l.replay.undone) == 0 {
		return
	}
	c := &l.ids
	known := c.bySeq[o.seq]
	if !l.replay.followsRetriedFailure(known.at) {
		return
	}
	for count := uint64(0); ; count++ {
		hash := ids.Call(c.key, o.data.digest, count)
		if !c.taken[hash] {
			return // no hash matches, so new code has changed the call's input
		}
		for seq := o.seq; seq <= c.highest; seq++ {
			if id := c.bySeq[seq]; id.hash == hash {
				c.bySeq[seq] = known
				c.bySeq[o.seq] = id
				l.inputs.read(seq, known)
				l.inputs.read(o.seq, id)
				return
			}
		}
		for i, id := range c.replaced {
			if id.hash == hash {
				c.replaced[i] = known
				c.bySeq[o.seq] = id
				l.inputs.read(o.seq, id)
				return
			}
		}
	}
}

// forgetReplaced frees the effect id hashes that no call has reused after a retry of the run (c.replaced). It frees
// only hashes that were recorded before the given revision.
func (c *callIDs) forgetReplaced(cut event.Revision) {
	isCut := func(id callID) bool { return id.at < cut }
	for _, id := range c.replaced {
		if isCut(id) {
			delete(c.taken, id.hash)
			clear(c.counts)
		}
	}
	c.replaced = slices.DeleteFunc(c.replaced, isCut)
	for _, id := range c.bySeq { // a later call may be using a hash that was just freed
		c.taken[id.hash] = true
	}
}
