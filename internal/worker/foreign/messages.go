package foreign

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/edri-io/edri/internal/base/jsonwalk"
)

// Ms is a number of milliseconds.
type Ms float64

// Duration returns the time. Beyond 200 years, which no option allows, all times are the same.
func (ms Ms) Duration() time.Duration {
	const most = float64(200 * 365 * 24 * time.Hour)
	return time.Duration(max(-most, min(float64(ms)*float64(time.Millisecond), most)))
}

// Time returns the time so many milliseconds after 1970. Beyond the year 10000, all times are the same.
func (ms Ms) Time() time.Time {
	const most = 253402300800000
	return time.UnixMilli(int64(max(-most, min(ms, most)))).UTC()
}

// Error is a workflows.Error.
type Error struct {
	Type    string          `json:"type"`
	Message string          `json:"message"`
	Details json.RawMessage `json:"details,omitempty"`
	Final   bool            `json:"final,omitempty"`
}

// Workflow is a workflow in a hello.
type Workflow struct {
	Name           string            `json:"name"`
	Version        uint32            `json:"version"`
	Description    string            `json:"description"`
	Attributes     map[string]string `json:"attributes"`
	RetentionMs    Ms                `json:"retentionMs"`
	RetentionCount uint64            `json:"retentionCount"`
	CrashFails     bool              `json:"crashFails"`
	GracePeriodMs  Ms                `json:"gracePeriodMs"`
	Queue          *Queue            `json:"queue"`
	KeyAttribute   string            `json:"keyAttribute"`
	RecordInputs   bool              `json:"recordInputs"`
	ExpectedErrors List[string]      `json:"expectedErrors"`
	Inherit        List[string]      `json:"inherit"`
}

// Queue is a workflows.Queue.
type Queue struct {
	Name         string `json:"name"`
	AtOnce       int    `json:"atOnce"`
	AtOncePerKey int    `json:"atOncePerKey"`
	Rate         int    `json:"rate"`
	RatePerKey   int    `json:"ratePerKey"`
	PerMs        Ms     `json:"perMs"`
	MaxWaiting   int    `json:"maxWaiting"`
	AlarmAfterMs Ms     `json:"alarmAfterMs"`
}

// Signal is the first signal of a run.
type Signal struct {
	Name  string          `json:"name"`
	Input json.RawMessage `json:"input"`
}

// Subscription is a subscription in a hello.
type Subscription struct {
	Name        string       `json:"name"`
	Concurrency int          `json:"concurrency"`
	TimeoutMs   Ms           `json:"timeoutMs"`
	Version     uint32       `json:"version"`
	Answers     List[string] `json:"answers"`
	Tunnels     int          `json:"tunnels"`
	// Epoch is the epoch in which the worker has defined the subscription. It tells a restore from a deletion.
	Epoch string `json:"epoch"`
}

// Did answers a turn with commands, or a look with a value or an error.
type Did struct {
	Copy   uint64          `json:"copy"`
	Do     List[Command]   `json:"do"`
	More   bool            `json:"more"`
	Awaits List[string]    `json:"awaits"`
	Value  json.RawMessage `json:"value"`
	Error  *Error          `json:"error"`
	// Undecoded has the values that the code could not decode in the turn.
	Undecoded List[Undecoded] `json:"undecoded"`
	// Unfinished has the turn's changes of the unfinished work.
	Unfinished List[Unfinished] `json:"unfinished"`

	// Stuck is set instead of the rest if the SDK's watchdog has answered.
	Stuck *Crash `json:"-"`
	// TooLarge is set instead of the rest if the answer exceeds the budget of a run.
	TooLarge bool `json:"-"`
	// Bytes is about the memory that the commands take.
	Bytes int `json:"-"`
}

// Unfinished changes a count of unfinished work. Name identifies a compensation. Seq identifies a child or a step.
type Unfinished struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	Seq  uint64 `json:"seq"`
	Add  int    `json:"add"`
}

// Undecoded is a value that does not fit the code's type.
type Undecoded struct {
	Of      string `json:"of"`
	Message string `json:"message"`
}

// Values of Undecoded.Of.
const (
	OfSignal = "signal"
	OfUpdate = "update"
	OfOther  = ""
)

// Crash says that a copy is stuck.
type Crash struct {
	Copy    uint64 `json:"copy"`
	Message string `json:"message"`
	Stack   string `json:"stack"`
}

// Command has the fields of all commands. An option is added here, and where workflows makes the call.
type Command struct {
	Op       string          `json:"op"`
	At       string          `json:"at"`
	Name     string          `json:"name"`
	ID       string          `json:"id"`
	Seq      uint64          `json:"seq"`
	TimedOut bool            `json:"timedOut"`
	Undoable bool            `json:"undoable"`
	Value    json.RawMessage `json:"value"`
	Error    *Error          `json:"error"`
	Message  string          `json:"message"`

	Ms          Ms    `json:"ms"`
	TimeoutMs   Ms    `json:"timeoutMs"`
	TotalMs     Ms    `json:"totalMs"`
	WaitMs      Ms    `json:"waitMs"`
	HeartbeatMs Ms    `json:"heartbeatMs"`
	Retry       Retry `json:"retry"`
	// NamedRetry is the part of Retry that the call has named, if the call has inherited a limit of attempts.
	NamedRetry  *Retry `json:"namedRetry"`
	RecordInput bool   `json:"recordInput"`

	Digest *Digest `json:"digest"`

	Queue    *Queue `json:"queue"`
	Key      string `json:"key"`
	Priority int    `json:"priority"`

	With       *Signal `json:"with"`
	PassSignal bool    `json:"passSignal"`
	AtMs       Ms      `json:"atMs"`

	Stream  string `json:"stream"`
	Subject string `json:"subject"`

	Match        map[string]*string `json:"match"`
	StreamPrefix string             `json:"streamPrefix"`
	Filter       json.RawMessage    `json:"filter"`
	After        uint64             `json:"after,string"`

	Reuse      string          `json:"reuse"`
	Conflict   string          `json:"conflict"`
	OnClose    string          `json:"onClose"`
	DelayMs    Ms              `json:"delayMs"`
	Attributes json.RawMessage `json:"attributes"`
	Memo       json.RawMessage `json:"memo"`

	Is      int    `json:"is"`
	Min     int    `json:"min"`
	Max     int    `json:"max"`
	Version uint32 `json:"version"`

	Stack  string `json:"stack"`
	Signal string `json:"signal"`
}

// Digest stands for a step's input that stays in the SDK. Hash and Sum are the results of ids.CallDigest.
type Digest struct {
	Hash  string `json:"hash"`
	Sum   uint32 `json:"sum"`
	Bytes int    `json:"bytes"`
	// Ref is the SDK's number for the input.
	Ref uint64 `json:"ref"`
}

// Retry is a workflows.Retry.
type Retry struct {
	Attempts     int          `json:"attempts"`
	InitialMs    Ms           `json:"initialMs"`
	MaxMs        Ms           `json:"maxMs"`
	Factor       float64      `json:"factor"`
	Jitter       float64      `json:"jitter"`
	NonRetryable List[string] `json:"nonRetryable"`
	Pause        bool         `json:"pause"`
}

// Result is how an attempt has ended.
type Result struct {
	ID     uint64          `json:"id"`
	Value  json.RawMessage `json:"value"`
	Error  *Error          `json:"error"`
	Stack  string          `json:"stack"`
	Append json.RawMessage `json:"append"`
	Put    json.RawMessage `json:"put"`
	Delete json.RawMessage `json:"delete"`
	Start  json.RawMessage `json:"start"`
	Signal json.RawMessage `json:"signal"`
	// Pause says that Error refuses the result of a function that may have had effects.
	Pause bool `json:"pause"`
	// RetryMs replaces the backoff after Error.
	RetryMs *Ms `json:"retryMs"`
	// CutOff says that the SDK has stopped the attempt after Attempt.CutOff.
	CutOff bool `json:"cutOff"`
	// EarlyUs is the time of the early turn that the SDK plays with this result, in microseconds; 0: it plays none.
	EarlyUs int64 `json:"earlyUs"`
}

// HasEffects reports whether the result has a list of effects.
func (r *Result) HasEffects() bool {
	return len(r.Append)+len(r.Put)+len(r.Delete)+len(r.Start)+len(r.Signal) > 0
}

// MaxItems is the length of the longest List.
const MaxItems = 10_000

// List is a JSON array that is counted before it is decoded. Otherwise a line of short items would
// take a hundred times its size in memory.
type List[T any] []T

// UnmarshalJSON implements json.Unmarshaler.
func (l *List[T]) UnmarshalJSON(array []byte) error {
	if err := CheckItems(array, 1); err != nil {
		return err
	}
	return json.Unmarshal(array, (*[]T)(l))
}

// CheckItems refuses JSON that has a list of more than MaxItems items at a depth, which counts from 1.
func CheckItems(data []byte, depth int) error {
	if len(data) > 2*MaxItems && jsonwalk.LongestList(data, depth) > MaxItems {
		return fmt.Errorf("a list has more than %d items", MaxItems)
	}
	return nil
}
