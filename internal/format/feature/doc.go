// Package feature names the changes of each feature level of a cluster that code asks about.
//
// The level is part of the replicated state. It decides which operations the log may contain,
// and what effect they have. The leader raises it when the binaries of all members support more,
// unless a member holds it. It never goes down, and a binary that does not support it does not start.
//
// A level that has been released is closed: its names and their effects never change, because
// old entries must replay to the same state. To change an effect or to add an operation, add a
// name to the open level, and keep the old effect below that name. After a release, the next level
// opens and Newest rises.
//
// Code compares levels with these names only; internal/project/levels_test.go checks that.
package feature

const (
	// First is the level of a new state, and of all that has no name below.
	First = 1
	// Floor is the lowest level at which a cluster works. A new leader raises a lower level to it in its first entry.
	// So only apply and the decoders of stored data meet the levels below it.
	Floor = 7
	// Newest is the highest level that this binary supports.
	Newest = 8
)

// Level 2, closed.
const (
	// StreamsInWindow makes the deduplication window remember the stream of each event, and purges.
	StreamsInWindow = 2
	// LongNames raises the limit for names in events, and for streams that are named after them,
	// from event.MaxNameBytes to event.MaxStreamBytes.
	LongNames = 2
	// DeleteProducers adds the operation that deletes a named producer.
	DeleteProducers = 2
	// PausedRestore adds the setting that keeps a restored cluster paused.
	PausedRestore = 2

	// BackfillOverlap gives a backfill its own overlap policy. A backfill waits for running work,
	// where level 1 skipped times.
	BackfillOverlap = 2
	// ReplaceWaits makes a fire that replaces earlier fires drop the buffered ones, and wait until
	// the canceled runs have ended.
	ReplaceWaits = 2
	// PauseSkipsBuffered makes a paused schedule skip its buffered fires.
	PauseSkipsBuffered = 2
	// KeepPassedTimes lets an update of a schedule keep an "at" or "end" that has passed.
	KeepPassedTimes = 2
	// KeepDueTimes makes a changed schedule still fire for all times that were due, and makes a
	// deleted schedule report its unfinished work.
	KeepDueTimes = 2
	// ScheduledTime tells a run the time for which its schedule started it.
	ScheduledTime = 2

	// ReplayRules lets a run's first advance choose its replay rules (package replayrules), and
	// adds strict advances. A reset keeps the rules.
	ReplayRules = 2
	// WorkflowVersions lets a person or the leader choose a workflow's version, and move runs to it.
	WorkflowVersions = 2
	// CancelDelayedRuns ends a canceled run at once if it still waits for its delay.
	CancelDelayedRuns = 2
	// EndDespiteOwnEntries lets a run end although its last advance added entries to its inbox.
	EndDespiteOwnEntries = 2
	// HistoryLimitsSignals refuses signals and updates for a run whose history is too long.
	HistoryLimitsSignals = 2
)

// Level 3, closed.
const (
	// PrincipalsInSeals adds the caller, the editions and refused events to the seal of a commit.
	PrincipalsInSeals = 3
	// Audit makes each change of the cluster leave an event in the audit stream. A new cluster's
	// first changes leave none, because they come before the level rises.
	Audit = 3
	// ReusePurgedStreams lets a stream whose events are all purged take an append that expects no stream.
	ReusePurgedStreams = 3

	// Causes makes the events of a settlement record the delivered event as their cause.
	Causes = 3
	// Barriers lets a dead letter hold back the later events of its ordering key, and adds the
	// operation that dismisses dead letters.
	Barriers = 3
)

// Level 4, closed.
const (
	// OnCallRole adds the ready-made role oncall.
	OnCallRole = 4
	// ExtendedSchemas allows definitions, $id, anchors, references other than #/schemas/NAME, older
	// drafts, the notes of other tools, larger patterns, and the escapes of ECMA-262 in patterns.
	ExtendedSchemas = 4
	// NarrowHolds makes a state machine hold back only those retention rules that would end events
	// which it needs. Below it, every rule stops at the machine's first pin.
	NarrowHolds = 4
	// EraseResults makes an erasure drop the results that sessions keep.
	EraseResults = 4
	// UpdatesAcrossRuns hands unanswered updates to the next run of a chain, and makes the chain
	// remember the answered ones.
	UpdatesAcrossRuns = 4
	// Links adds the operations on links, the origins of events, and the ready-made role link.
	Links = 4
	// RetryNow adds the operations that end the backoff of an event or a step, and that skip a pending
	// event. It makes a run keep the last error of each failing step.
	RetryNow = 4
	// EventBlocks makes the pending and done events of a subscription share rows.
	EventBlocks = 4
	// Queues adds the operations on queues, the queues of workflows and steps, and priorities.
	Queues = 4
	// Traces adds the trace to starts and advances, and to the first event of a history.
	Traces = 4
)

// Level 5, closed.
const (
	// DeliveryIDs gives subscriptions keys for their effect ids, which dead letters keep. It adds the operation
	// that sets the form of these ids, and the epoch to tokens.
	DeliveryIDs = 5
	// EventIDs gives fires and edri's own events ids that differ between clusters. A fire is the cause of its run.
	EventIDs = 5
	// CountedCopies makes the window know a copy with a counted id by its first cluster too. It makes a link
	// count the copies that it skips for a conflict.
	CountedCopies = 5

	// Calls makes the attempts of a run's request, or of a request with an idempotency key, share one
	// answer. It also keeps links and subscriptions from answering the same request.
	Calls = 5
	// UnreadSignals makes the end of a run name the signals that its code did not read, and hands
	// signals that came with a start to the next run.
	UnreadSignals = 5

	// NamedActs makes a run's inbox keep who has sent each entry, and makes a paused thing keep who has
	// paused it. It adds audit events for the control of subscriptions, schedules, queues and links.
	NamedActs = 5
	// ExactNumbers makes a run's attributes keep all digits of whole numbers.
	ExactNumbers = 5

	// TellLosses lets purges, rules and retention carry their losses, which apply tells the readers. It makes
	// a tunnel go with its opening event.
	TellLosses = 5
	// EraseQueueKeys makes an erasure replace the idle keys of queues by hashes.
	EraseQueueKeys = 5
	// RatesTogether lets a queue's own timers grant permits only after the entry's last timer.
	RatesTogether = 5
	// PermitTimeouts ends a step's wait for a permit when its total time is over.
	PermitTimeouts = 5
	// SpareOldStreams makes a forgotten tunnel leave users' events in streams whose names are now reserved.
	SpareOldStreams = 5
	// RetryContinues makes a retry continue the open work of a run. It makes a reset restore attributes and
	// wait for children that clean up, and tells a schedule that its run is under way again.
	RetryContinues = 5
	// CancelChains hands a pause, and a cancel that the code has seen, to the run that continues as new.
	CancelChains = 5
	// ResolveFailures adds the operations that dismiss a failed run and repair runs in bulk. It marks a failed
	// child whose parent gets the error.
	ResolveFailures = 5
	// RunKeys adds the causes of starts, the keys of runs, hashed ids of their calls, and the operation
	// that sets a run's replay rules.
	RunKeys = 5

	// Where lets a subscription select events by a condition on their data.
	Where = 5

	// Archive adds the rows and the setting of the archive. Below it, no leader writes to an archive.
	Archive = 5
)

// Level 6, closed.
const (
	// FilterLosses makes a subscription keep a replaced filter, and adds the operation that tells how many
	// events the new one skips.
	FilterLosses = 6
	// RepairRisks marks a dismissed run, lets a repair keep the answers of updates and take an older run of an
	// id, and lets a bulk repair accept and count risks.
	RepairRisks = 6
	// ChainBacklogs makes a run that continues as new keep the events that it has yet to read.
	ChainBacklogs = 6
	// ReadyStamps makes a run keep since when it needs a worker, so that the leader need not keep it in memory.
	ReadyStamps = 6
	// KeepFailures keeps a failure unresolved when its run's id is used again, and counts it when retention
	// forgets it. It adds unfinished work, expected errors, and the operation that dismisses the count.
	KeepFailures = 6
	// AwaitedStamps gives a run the revision and the stamp of the event that it has waited for.
	AwaitedStamps = 6
	// FullAudit adds audit events for definitions, dismissed runs, bulk repairs, backups and logins.
	FullAudit = 6
	// DelayedDuplicates reports a delayed event that is dropped as a duplicate when it is due.
	DelayedDuplicates = 6
	// LateProblems makes a request take a handler's problem after its deadline.
	LateProblems = 6
	// SuspectSteps notes no loss of a worker for a run that has not read the last one. Workers then try the
	// steps that may have killed them one at a time.
	SuspectSteps = 6
	// PlainNumbers lets a number in an event's data also end the waits for its plain form: 4711.0 matches 4711.
	PlainNumbers = 6
	// SpawnsPassSignals lets a spawn with pass_signal pass on the unread signals of a failed run, as a client's start does.
	// The next run also inherits the spawn's priority and correlation.
	SpawnsPassSignals = 6
	// RunLineage makes a run remember its original run and the revisions that resets have undone.
	RunLineage = 6
	// LateQueueLimits gives the code's limits to a queue that was created before its first use, without a
	// concurrency limit or rate limit.
	LateQueueLimits = 6
	// ExpiryIDs derives the id of a key's expiry event, and its effect ids, from the put that expires.
	ExpiryIDs = 6
	// DroppedSignals reports a signal with pass_signal as unfinished work if no run will read it.
	DroppedSignals = 6
	// WhereConverts makes a new where of a subscription or an export convert strings to numbers and times, and
	// use the stamp of an event without a time.
	WhereConverts = 6
	// WhereFindings adds the operation that saves the findings of a subscription's where, and lets the cursor
	// of a read carry findings.
	WhereFindings = 6
)

// Level 7, closed.
const (
	// Defaults07 is the level that a program needs if it declares the defaults of 0.7. It lets a run have the
	// replay rules for these defaults.
	Defaults07 = 7
	// SafeDeploys lets a history record how far its code has come, and adds a person's answers about changed calls.
	// It also lets a worker refuse an outdated notice of a lost worker.
	SafeDeploys = 7
	// SettledEndings adds the grace period of a run, the default close policy, and a child's wait for its id.
	SettledEndings = 7
	// RecordedLosses makes subscriptions and links keep their losses. It adds the operations that dismiss them, and a
	// subscription's on_loss.
	RecordedLosses = 7
	// UpdateNames makes a run remember the names of its updates, so that it can refuse an id with another name.
	UpdateNames = 7
	// StartOnce lets a handler or step repeat the start of an ended run whose id may not be used again.
	StartOnce = 7
	// FailingRequests lists a request that is retried among the failing steps of its run.
	FailingRequests = 7
	// AuditedRisks adds an audit event for a retry or a reset whose caller has accepted a risk.
	AuditedRisks = 7
	// AuditedBulkEnds adds an audit event with the group and the counts of a bulk repair that has ended.
	AuditedBulkEnds = 7
	// DeclaredLimits makes a queue remember which limits an operator has set, and adds the operation with which a
	// worker sets the other limits.
	DeclaredLimits = 7
)

// Level 8, open.
const (
	// DelayedRepeats decides at once about a delayed event without id_per_time whose id is known. An equal event whose
	// time has passed is a duplicate, and any other is refused.
	DelayedRepeats = 8
	// IndexedWaits indexes a wait for an event by all its equalities, and leaves large groups of waits to the leader. It
	// holds a run's timers, and the inputs after them, until the earlier events have reached the run's waits.
	IndexedWaits = 8
	// UncheckedWhere lets a subscription store a where with unchecked(…).
	UncheckedWhere = 8
	// OrderedFires makes a schedule's fire first fire the timers that were due before its time.
	OrderedFires = 8
	// RestoredLimits makes the times that a schedule misses after a restore count toward its limit.
	RestoredLimits = 8
	// UnansweredFires makes a schedule remember that its last request has expired without a response.
	UnansweredFires = 8
	// LimitsInAll lets an update of a schedule set a limit that includes the fires so far.
	LimitsInAll = 8
	// LongEndings lets a full history take steps and results, and all that a run does after it was asked to end.
	LongEndings = 8
	// ExpiredRepeats lets the repeat of an idempotency key send a new attempt if the request has expired without effects.
	ExpiredRepeats = 8
	// EffectsOncePerCall lets a subscription that does not respond commit its effects for only one attempt of a request.
	// It also checks each response of a commit for an earlier answer, and not only the first.
	EffectsOncePerCall = 8
	// UpdateInputs makes a run remember a hash of each update's input, so that it can refuse an id with other input.
	UpdateInputs = 8
	// UpdatesAfterDrain offers deferred updates to a run again if the run goes on instead of ending.
	UpdatesAfterDrain = 8
	// SignalsOfStarts keeps the unread signal of every start with the policy USE. The signal passes to the next run, or
	// is listed as unfinished work.
	SignalsOfStarts = 8
	// LastingRuns refuses a start with the policy USE if the open run is being canceled.
	LastingRuns = 8
	// AnswersWakeRuns lets an answer about a changed wait for an event wake the runs that have such a wait.
	AnswersWakeRuns = 8
	// GraceNeedsNoAnswer drops the timer of a run's grace period without a person's answer, if new code does not set it.
	GraceNeedsNoAnswer = 8
	// InheritedAttempts lets a Go worker record the start, or the loss, of a step whose limit of attempts Step.With has kept.
	InheritedAttempts = 8
	// UnfinishedStays leaves a run's unfinished work with that run, unless a retry, or a reset that discards only
	// compensations, replaces it. A child that is terminated before its first commit lists no open call.
	UnfinishedStays = 8
	// ResetKeepsWaits lets a wait for an event that is open at a reset search from the position at which it began. It also
	// keeps a reset from starting an operation again whose outcome a retry has delivered.
	ResetKeepsWaits = 8
	// EveryPlanIsCurrent refuses a reset that drops signals if the run has gone on since the reset was planned, like any
	// other reset.
	EveryPlanIsCurrent = 8
	// SuccessorTakesChildID lets a run that has continued as new start a child with the id of an earlier child that is
	// about to be terminated.
	SuccessorTakesChildID = 8
	// SharedRequestIDs marks a new call, so that it keeps its effect id if its handler moves. Other open requests stay behind.
	SharedRequestIDs = 8
	// NamedTunnelCommits stores the names that a handler gives to its commits in a kept tunnel, and refuses a repeat.
	NamedTunnelCommits = 8
	// DiscardedOutput makes a retry that passes on step results mark the rest of the cut-off history as discarded.
	DiscardedOutput = 8
	// Blobs adds blobs, and their chunks in the journal.
	Blobs = 8
	// ConsoleSessions stores the sessions of the console, so that a logout holds at every node.
	ConsoleSessions = 8
	// RightsInSearchCursors lists the reader's permissions in the cursor of a read with a where. Older nodes refuse that.
	RightsInSearchCursors = 8
	// FormerRoles remembers a role that is changed or taken away, so that a resumed read can detect a lost permission.
	FormerRoles = 8
	// PurgeBlocks stores the positions of purged single events as bitmaps.
	PurgeBlocks = 8
	// RunsTakeData makes a deleted run leave a row by which the leader purges its history, output and requests. It adds
	// the operation for that, and the setting that keeps them.
	RunsTakeData = 8
	// NarrowRunHolds lets retention rules delete the events that a new run has not waited for. A rule then remembers
	// the types of the events that it has deleted.
	NarrowRunHolds = 8
	// Owners adds the job that erases all data of an owner.
	Owners = 8
)
