package jsonvalue

import (
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// LossRules are a run's replay rules, as they apply to a value that loses data. Runs with rules before
// replayrules.Defaults07 send such a value with a warning. Later runs refuse it.
type LossRules uint32

// Check is lossless.Check by the run's rules. what names the value in a warning.
func (rules LossRules) Check(what string, v any, reader lossless.Reader) error {
	if rules < replayrules.Defaults07 {
		return lossless.Tolerate(what, v, reader)
	}
	return lossless.Check(v, reader)
}

// Refusal is lossless.Refusal by the run's rules.
func (rules LossRules) Refusal(values ...[]byte) error {
	if rules < replayrules.Defaults07 {
		lossless.TolerateEncoded(values...)
		return nil
	}
	return lossless.Refusal(values...)
}
