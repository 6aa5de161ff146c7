package foreign

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	"github.com/edri-io/edri/internal/format/runoutput"
)

// Attach, as the advance of a held run, says that the worker has attempts of the run but has lost its
// machine. The leader assigns the run again. No run has this advance.
const Attach = 1 << 63

// JoinHeader, on a Deliver stream, asks the leader for an empty frame once the member has joined.
const JoinHeader = "Edri-Tell-Join"

// InstanceHeader, on a Deliver stream, differs between two starts of a member's program.
const InstanceHeader = "Edri-Instance"

// EffectKeysHeader, on Deliver and Fetch, says that the member reads Delivery.effect_key. A leader of edri 0.7.0
// sends the key only to such a member. Later leaders send it to all members, but refuse a Go SDK without this header.
const EffectKeysHeader = "Edri-Effect-Keys"

// Worker is a connection to an SDK. Its methods are safe for concurrent use.
type Worker interface {
	// Open begins a copy of a run's code.
	Open() Copy
	// Hold begins the time in which the runner holds a run.
	Hold(number uint64, id, workflow string, version uint32) Run
	// Full reports whether the worker has used up its budget, so that idle runs are to leave.
	Full() bool
}

// Copy is one execution of a run's code. It belongs to one goroutine at a time.
type Copy interface {
	// Send queues a "turn" or a "look". body is a JSON object with at least one field.
	Send(kind string, body []byte)
	// AcceptEarlyTurn stands for the Send of a turn that the SDK has played early. Any other Send spoils the copy.
	AcceptEarlyTurn()
	// Receive waits for the next answer. It fails with ErrWrongEarlyTurn if the copy is spoiled. It also fails
	// once the connection has ended. By then, nothing that the runner says reaches the cluster.
	Receive() (*Did, error)
	// Keep sets how many bytes the machine keeps for this copy. False: one run may not have so many.
	Keep(bytes int) bool
	// Replaying waits for one of the worker's few places for replays of large histories.
	Replaying() (done func())
	// HoldInput has the SDK keep the input with a Digest.Ref, even after Drop. Any goroutine may call release, once.
	HoldInput(ref uint64) (release func())
	// Drop ends the copy. It may be called again.
	Drop()
}

// Run has the attempts of a held run. The SDK keeps each attempt until it is forgotten. Its methods
// are safe for concurrent use.
type Run interface {
	// Fits reports whether the worker can keep the run, now that its code has shown what it needs.
	Fits() bool
	// Claim takes over an attempt that began at another host, and returns how long it has run.
	Claim(*Attempt) (age time.Duration, ok bool)
	// ForgetUnclaimed forgets the other attempts that began at another host.
	ForgetUnclaimed()
	// Starts returns the open starts of the run's host.
	Starts() *Starts
	// Offer sets the early turn that goes to the SDK with the next attempt of the turn's step.
	Offer(EarlyTurn)
	// Attempt has the SDK make or continue an attempt. When ctx ends, it asks the SDK to stop, for the
	// reason that a.Why returns, and waits on. The error is that of ctx.
	Attempt(ctx context.Context, a *Attempt) (*Result, error)
	// Forget says that the result of an attempt is committed, or not needed.
	Forget(*Attempt)
	// SucceededLate says that a canceled attempt has succeeded after the run had stopped waiting for it.
	SucceededLate(*Attempt)
	// Close forgets all attempts.
	Close()
}

// Attempt is an attempt of a step for the SDK. Claim needs only Seq and Number.
type Attempt struct {
	Seq       uint64
	Number    int
	Name      string
	EffectID  string
	Input     json.RawMessage
	Ref       uint64          // the Digest.Ref that stands for Input; 0: none
	Memo      json.RawMessage // of the run
	Heartbeat json.RawMessage // details of earlier attempts
	// MaxAttempts is the number of attempts after which the call's retry policy fails a step with edri.invalid; 0: never.
	MaxAttempts int
	// CutOff is how long the attempt may run while the SDK hears no host; 0: without a limit.
	CutOff time.Duration
	// Rules are the run's replay rules, or 0 before replayrules.Lossless.
	Rules uint32
	// TraceParent and TraceState name the parent of the SDK's span.
	TraceParent, TraceState string
	// Origin goes into the events of the attempt's output.
	Origin runoutput.Origin
	// Began is the cluster's time at which the attempt began.
	Began time.Time
	// Early is the turn that the SDK has played with the result. Read it only after the attempt has succeeded.
	Early EarlyTurn
	// Forgotten belongs to the Run.
	Forgotten bool
	// Beat takes a heartbeat. It does not wait.
	Beat func(details json.RawMessage)
	// RefuseBeat stops the attempt, because the details of a heartbeat cannot be recorded. It does not wait.
	RefuseBeat func(why *Error)
	// Sent is called once the attempt is queued for the SDK, and may be called again. It may be nil.
	Sent func()
	// Why returns one of the reasons below, once the attempt's context has ended.
	Why func() string
}

// Reasons to cancel an attempt.
const (
	Canceled = "canceled"
	Timeout  = "timeout"
	Shutdown = "shutdown"
	Gone     = "gone"
)

// Socket is a connection to an SDK, as its handlers need it.
type Socket struct {
	Subscriptions []Subscription
	Member        string
	Grace         time.Duration
	Logger        *slog.Logger
	// Send queues a line, which ends with a newline. It waits while the SDK does not read.
	Send func(line []byte) error
	// Keep adds bytes to the connection's budget, or takes them off.
	Keep func(bytes int)
	// EncodeOps turns the operations of an ack into the field ops of a commit.
	EncodeOps func(json.RawMessage) ([]byte, error)
}

// Members are the members of a socket's subscriptions. Cluster is managers.Cluster.
type Members[Cluster any] interface {
	// Run is managers.Manager.Run for the subscription with this index.
	Run(ctx context.Context, index int, c Cluster) error
	// Take takes a line of the worker protocol. Only one goroutine calls it.
	Take(line []byte) error
	// Fail ends a delivery or tunnel as a nak or a park does, and interrupts its handler. False: the id was never given out.
	Fail(id uint64, why error, retry bool) bool
	// Progress starts the time of a delivery with uploads anew, and reports whether there is one with this id.
	Progress(id uint64) bool
	// Lose ends all deliveries and tunnels with an error, which may be HostStopped.
	Lose(error)
}

// HostStopped is the error of a host that stops by itself. No handler has failed, so deliveries are given back.
type HostStopped struct{ Reason string }

func (s HostStopped) Error() string { return s.Reason }

type progressKey struct{}

// WithProgress returns the context of a request with uploads. restart starts the handler's time anew.
func WithProgress(ctx context.Context, restart func()) context.Context {
	return context.WithValue(ctx, progressKey{}, restart)
}

// Progress returns the function of WithProgress, or nil.
func Progress(ctx context.Context) func() {
	restart, _ := ctx.Value(progressKey{}).(func())
	return restart
}
