package foreign

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"
)

// Attach, as the advance of a held run, says that the worker has attempts of the run but has lost its
// machine. The leader assigns the run again. No run has this advance, so an older leader revokes the run.
const Attach = 1 << 63

// JoinHeader, on a Deliver stream, asks the leader for an empty frame once the member has joined.
const JoinHeader = "Edri-Tell-Join"

// EffectKeysHeader, on Deliver and Fetch, says that the member reads Delivery.effect_key. It is no field,
// because older nodes refuse fields that they do not know.
const EffectKeysHeader = "Edri-Effect-Keys"

// Define returns the workflows.Defined of a workflow whose code a worker has.
var Define func(Workflow, Worker) any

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
	// Receive waits for the next answer. It fails once the connection has ended. By then, nothing that
	// the runner says reaches the cluster.
	Receive() (*Did, error)
	// Keep sets how many bytes the machine keeps for this copy. False: one run may not have so many.
	Keep(bytes int) bool
	// Replaying waits for one of the worker's few places for replays of large histories.
	Replaying() (done func())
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
	Heartbeat json.RawMessage // details of earlier attempts
	// Rules are the run's replay rules, or 0 before replayrules.Lossless.
	Rules uint32
	// TraceParent and TraceState name the parent of the SDK's span.
	TraceParent, TraceState string
	// Forgotten belongs to the Run.
	Forgotten bool
	// Beat takes a heartbeat. It does not wait.
	Beat func(details json.RawMessage)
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

// DecodeEffects returns the managers.Effects of a result. Its events have no id unless the SDK gave
// one, and the source by default.
var DecodeEffects func(r *Result, source string) (any, error)

// Join returns the members of a socket's subscriptions.
var Join func(Socket) (Members, error)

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
	// AckWith returns the *Settlement of an ack with these operations, or why they are invalid.
	AckWith func(ops json.RawMessage) error
}

// Members are the members of a socket's subscriptions.
type Members interface {
	// Run is managers.Manager.Run for the subscription with this index. cluster is a managers.Cluster.
	Run(ctx context.Context, index int, cluster any) error
	// Take takes a line of the worker protocol. Only one goroutine calls it.
	Take(line []byte) error
	// Progress starts the time of a delivery with uploads anew, and reports whether there is one with this id.
	Progress(id uint64) bool
	// Lose ends all deliveries and tunnels with an error, which may be a *Settlement.
	Lose(error)
}

// ProgressKey is the context key of the func() that starts a handler's time anew. Only requests with uploads have it.
type ProgressKey struct{}

// Settlement is an error that ends a delivery with a verb of package hosted.
type Settlement struct {
	Verb   int
	Reason string
}

func (s *Settlement) Error() string { return s.Reason }
