package workflows

import "unicode/utf8"

// stepData returns the data of a history event about a step's attempt. The step's first event has the
// step's input, if RecordInput or RecordInputs is set. So the input has no event of its own, and the
// history's permissions and erasure apply to the input.
func (o *op) stepData(r *StepRecord) []byte {
	r.Compensation = o.compensates()
	data := appendStep(nil, r)
	if o.inputRecorded || !o.step.options.RecordInput && !o.m.def.options.RecordInputs {
		return data
	}
	input := o.step.input
	switch {
	case o.step.remote != nil:
		r.InputBytes = o.step.remote.Bytes
	case len(data)+len(input) > maxPayload || !utf8.Valid(input):
		r.InputBytes = len(input)
	default:
		r.Input = input
		o.inputRecorded = true
	}
	return appendStep(data[:0], r)
}
