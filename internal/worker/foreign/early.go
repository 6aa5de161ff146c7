package foreign

import (
	"errors"
	"time"
)

// ErrWrongEarlyTurn is the error of a Copy whose early turn is not the turn that the run needs. Only a replay helps.
var ErrWrongEarlyTurn = errors.New("the SDK has played another turn than the run needs")

// EarlyTurn is a turn that has only the result of one step. The SDK may play it as soon as the step has succeeded,
// which saves a round trip. The zero EarlyTurn is none.
type EarlyTurn struct {
	Copy   Copy
	Seq    uint64    // of the step
	Events int       // as in a turn
	At     time.Time // the turn's time, once the SDK has played it
}
