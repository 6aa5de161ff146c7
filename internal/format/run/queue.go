package run

import "time"

// Queue limits runs or steps in the whole cluster. Work needs a permit from its queue: see Options.Queue and
// StepOptions.Queue. docs/guides/workflows/queues.md is the guide.
type Queue struct {
	name   string
	limits Limits
}

// Name returns the queue's name.
func (q *Queue) Name() string { return q.name }

// Limits returns the limits that the queue was declared with.
func (q *Queue) Limits() Limits { return q.limits }

// Limits say how many permits a queue grants. A permit allows one run, or one attempt of a step, to
// execute. 0 means no limit, or the default.
type Limits struct {
	// AtOnce and AtOncePerKey limit how many runs and steps execute at a time, in the whole queue and for each key.
	AtOnce, AtOncePerKey int
	// Rate and RatePerKey limit how many runs and steps may start in one period, in the whole queue and for each
	// key. Per is the period's length, 1 s by default. The starts are spread evenly over the period.
	Rate, RatePerKey int
	Per              time.Duration
	// MaxWaiting is how many runs and steps may wait; default 1,000,000. A further run or step fails with
	// quota_exceeded.
	MaxWaiting int
	// AlarmAfter is how long work may wait before the cluster raises an alarm; default 1 hour.
	AlarmAfter time.Duration
}

// KeyLimits are the settings of one key in a queue. 0 means the same as for other keys.
type KeyLimits struct {
	AtOnce, Rate int // the key's concurrency limit and rate limit
	// Weight is how many runs or steps the key may start in each turn, when several waiting keys take
	// turns. It is at most 1,000; default 1.
	Weight int
}

// NoLimit removes a setting when you change Limits or KeyLimits. In such a change, 0 keeps the current value.
const NoLimit = -1

const LowestPriority = 5

// QueueStatus is the current state of a queue.
type QueueStatus struct {
	Name   string
	Limits Limits
	Paused bool
	// Held counts the runs and steps that the queue currently permits to execute. Waiting counts the runs
	// and steps that wait for a permit. Suspended counts further work that waits until its run is resumed.
	Held, Waiting, Suspended uint64
	// Granted counts the permits to execute that the queue has granted since it was created.
	Granted uint64
	// Oldest is the time at which the longest current wait began. It is zero if nothing waits.
	Oldest time.Time
	Keys   []KeyStatus
	// PausedBy is the principal that paused the queue. It is empty if the caller had no name.
	PausedBy string
	// Overridden names the limits that an operator has set, such as "at_once". The code does not change them.
	Overridden []string
}

// Queue returns a Queue with the same name and limits. Unlike NewQueue, it does not declare the queue as the program's own.
func (s QueueStatus) Queue() *Queue { return &Queue{s.Name, s.Limits} }

// KeyStatus is the current state of one key in a queue.
type KeyStatus struct {
	Key           string // empty: work without a key
	Limits        KeyLimits
	Held, Waiting uint64
}

// Permit is a queue's permission to execute, which a run or a step holds or waits for.
type Permit struct {
	Queue, Key string
	Priority   int
	Seq        uint64    // the step's number, or 0 if the permit is for the run itself
	Since      time.Time // when the permit was asked for
	Held       bool
	// Why explains why the permit is not granted yet. It is empty for a caller who may not read the queue.
	Why string
}

// NewQueue returns a queue, without declaring it as the program's own.
func NewQueue(name string, limits Limits) *Queue { return &Queue{name, limits} }
