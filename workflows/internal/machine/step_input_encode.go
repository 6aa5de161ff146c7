package machine

import (
	"encoding/json"
	"math"
	"unicode/utf8"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// stepData returns the data of a history event about a step's attempt. The step's first event has the
// step's input, if RecordInput or RecordInputs is set. So the input has no event of its own, and the
// history's permissions and erasure apply to the input.
func (o *Op) stepData(r *run.StepRecord) []byte {
	r.Compensation = o.compensates()
	data := run.AppendStep(nil, r)
	if o.inputRecorded || !o.step.Options.RecordInput && !o.m.def.Options.RecordInputs {
		return data
	}
	input := o.step.Input
	switch {
	case o.step.remote != nil:
		r.InputBytes = o.step.remote.Bytes
	case len(data)+len(input) > run.MaxPayload || !utf8.Valid(input):
		r.InputBytes = len(input)
	default:
		r.Input = input
		o.inputRecorded = true
	}
	return run.AppendStep(data[:0], r)
}

// A step's input may be larger than an event, because the history need not store it. The input stays in the worker,
// and a replay computes it again.

const (
	maxStepInput = 64 << 20
	// largeInput is the size above which a step frees its input as soon as it ends.
	largeInput = 4 << 10
)

// remoteInput describes a step's input that stays in an SDK for another language. The Go worker knows only the
// input's digest.
type remoteInput struct {
	foreign.Digest
	hash ids.Hash
	copy foreign.Copy
}

// newStepCall encodes a step's input. For a workflow in another language, the input may be only its digest, a
// *foreign.Digest.
func (m *Machine) newStepCall(o *Op, spec *Step, in any, reader lossless.Reader) (*stepCall, error) {
	what := "input of step " + spec.Name
	if digest, ok := in.(*foreign.Digest); ok {
		remote, err := m.code.remoteInput(what, digest)
		return &stepCall{Step: spec, remote: remote}, err
	}
	input, err := m.values.encodeInput(o, what, in, reader)
	return &stepCall{Step: spec, Input: input}, err
}

func (vc *valueChecks) encodeInput(o *Op, what string, in any, reader lossless.Reader) (json.RawMessage, error) {
	if vc.def.Worker != nil {
		return vc.encodeSent(what, in, reader)
	}
	vc.co.leaveIfAbandoned()
	input, err := run.EncodeWithin(what, in, math.MaxInt)
	vc.co.leaveIfAbandoned()
	vc.recorder.takeInputsMark()
	switch {
	case err != nil:
		return nil, err
	case len(input) > run.MaxPayload && !vc.calls.hasBegunBefore(o) && !vc.recorder.adopts(replayrules.InputsMark):
		return nil, run.TooLarge(what, len(input), run.MaxPayload)
	case len(input) > maxStepInput:
		return nil, run.TooLarge(what, len(input), maxStepInput)
	}
	vc.mustArrive(what, in, reader)
	return input, nil
}

// takeInputsMark consumes the history's next record, if that record is the marker that allows large step inputs. It
// does so even if new code has made the input small, so that the replay still matches the history.
func (rec *recorder) takeInputsMark() {
	next := rec.replay.expected
	if len(next) > 0 && next[0].kind == run.KindVersionMarked && identityOf(next[0].data).Change == replayrules.InputsMark {
		rec.adopts(replayrules.InputsMark)
	}
}

// hasBegunBefore reports whether the history already records the step. Such a step needs no record that
// allows large inputs (replayrules.InputsMark), even if new code has made its input larger.
func (l *callLog) hasBegunBefore(o *Op) bool {
	id := l.ids.bySeq[o.seq]
	return id.at != 0 && id.name == ids.NameSum(o.name)
}

// remoteInput checks and converts an SDK's digest of an input. It panics if the digest is invalid, which is a bug
// in the SDK.
func (c *foreignCode) remoteInput(what string, d *foreign.Digest) (*remoteInput, error) {
	if d.Bytes > maxStepInput {
		return nil, run.TooLarge(what, d.Bytes, maxStepInput)
	}
	hash, ok := ids.Parse(d.Hash)
	if !ok || d.Sum == 0 || d.Ref == 0 || d.Bytes <= 0 {
		panic("a digest needs a hash of 32 hexadecimal digits, and sum, bytes and ref above 0")
	}
	return &remoteInput{*d, hash, c.copy}, nil
}

// identifyStep gives a step the hash for its effect id. The hash is the same whether the worker has the
// step's input or only the input's digest.
func (l *callLog) identifyStep(o *Op) {
	if remote := o.step.remote; remote != nil {
		l.identifyByDigest(o, remote.hash, remote.Sum)
		return
	}
	l.identify(o, o.step.Input)
}

// freeInput drops a step's large input when the step ends. Otherwise a replay would keep the inputs of all steps
// in memory.
func (o *Op) freeInput() {
	if o.step != nil && len(o.step.Input) > largeInput {
		o.step = &stepCall{Step: o.step.Step}
	}
}

// IsRemote reports whether the step's input stays in an SDK.
func (c *stepCall) IsRemote() bool { return c.remote != nil }

// HoldInput makes the SDK keep a remote input until release is called. It returns the SDK's number for that input.
func (c *stepCall) HoldInput() (ref uint64, release func()) {
	return c.remote.Ref, c.remote.copy.HoldInput(c.remote.Ref)
}
