// Package ops has the numbers of all operations of commits. They are fields of edri.v1.Op,
// which has no message for those that only nodes propose. A number never gets another meaning.
package ops

// Of package core. From 100 to 127 they are the cluster's own, see core/cluster_ops.go.
const (
	Append         = 1
	OpenSession    = 2
	OpenProducer   = 3
	CloseSession   = 4
	DeleteProducer = 5

	Lead           = 100
	Advertise      = 101
	ExpireSessions = 102
	Setting        = 103
	Retain         = 104
	Purge          = 105
	Feature        = 106
	BeginChange    = 107
	EndChange      = 108
	Expect         = 109
	DropStreams    = 110
	Erase          = 111
	SetRule        = 112
	PassRules      = 113
	ArchiveRow     = 114
	OwnArchive     = 115
)

// Of the state machines. MachineLast stays free for the machines of tests.
const (
	MachineFirst = 16
	MachineLast  = 99

	// Package timers.
	Fire = 16

	// Package router. From Advance to Forget they are the leader's own. Any node proposes
	// EraseReasons.
	CreateSubscription = 17
	UpdateSubscription = 18
	DeleteSubscription = 19
	PauseSubscription  = 20
	SeekSubscription   = 21
	Redrive            = 22
	Settle             = 23
	SendRequest        = 24
	Respond            = 25
	Advance            = 26
	Fail               = 27
	Checkpoint         = 28
	Sweep              = 29
	Release            = 30
	Answer             = 31
	Forget             = 32
	Dismiss            = 33
	Once               = 34
	EraseReasons       = 35
	ChangePending      = 36

	// Package managers/kv.
	CreateBucket   = 40
	UpdateBucket   = 41
	DeleteBucket   = 42
	PutKey         = 43
	DeleteKey      = 44
	CompareKey     = 45
	KeyTransaction = 46

	// Package cron. AdvanceSchedules is the leader's own.
	CreateSchedule   = 50
	UpdateSchedule   = 51
	DeleteSchedule   = 52
	PauseSchedule    = 53
	TriggerSchedule  = 54
	BackfillSchedule = 55
	AppendLater      = 56
	CancelLater      = 57
	AdvanceSchedules = 58
	StopBackfill     = 59

	// Package workflows/engine. LoseRuns, Looked, ServeVersion, MoveRuns and SetRunRules are the leader's own.
	DefineWorkflow     = 60
	StartRun           = 61
	SignalRun          = 62
	UpdateRun          = 63
	CancelRun          = 64
	TerminateRun       = 65
	PauseRun           = 66
	RetryRun           = 67
	ResetRun           = 68
	DeleteRun          = 69
	AdvanceRun         = 70
	LoseRuns           = 71
	Looked             = 72
	SetWorkflowVersion = 75
	ServeVersion       = 76
	MoveRuns           = 77
	SetRunRules        = 136
	CompleteStep       = 78
	RetryStep          = 37

	// Package workflows/engine, for queues.
	SetQueue    = 47
	PauseQueue  = 48
	DeleteQueue = 49
	// Any node proposes it.
	EraseQueueKeys = 160

	// Package registry. The cluster's own.
	ApplyTypes = 80

	// Package router/links. All but Receive are the cluster's own.
	Receive     = 81
	SetLink     = 82
	ControlLink = 83
	JoinLink    = 84
	HoldForLink = 85

	// Package router, for requests that cross links.
	ClaimRequest    = 88
	WithdrawRequest = 89

	// Package access. All are the cluster's own.
	SetRole     = 90
	BindRole    = 91
	AddToken    = 92
	DeleteToken = 93
	RevokeKey   = 94

	// Package router/tunnels. LoseTunnelEnd is the leader's own.
	OpenTunnel    = 95
	AttachTunnel  = 96
	WriteTunnel   = 97
	CloseTunnel   = 98
	LoseTunnelEnd = 87
)

// The second range of the state machines. Its operations need feature level 5 or more.
const (
	SecondFirst = 128
	SecondLast  = 255

	// Package core. Every Mux has it.
	CheckStream = 144

	// Package router, for requests. Both are the cluster's own.
	CloseAttempt = 152
	PurgeAnswers = 153

	// Package router. The leader's own.
	SetIDForm    = 128
	TallySkipped = 129
	SaveFindings = 130

	// Packages router and router/links. Both have the code of core.DismissLossesOp.
	DismissSubscriptionLosses = 131
	DismissLinkLosses         = 168

	// Package workflows/engine. AdvanceBulkRepair is the leader's own.
	DismissRun        = 192
	StartBulkRepair   = 193
	StopBulkRepair    = 194
	AdvanceBulkRepair = 195

	DismissForgottenFailures = 200
	DeclareQueue             = 201
	ResetQueue               = 202
	AnswerChanges            = 203
	// The leader's own.
	PurgeRunData = 207

	// Package router/tunnels. The leader's own.
	SuspendTunnel = 208
	// Any node's own.
	RecordTunnelCallers = 209

	// Package access. All are the cluster's own.
	RecordLogin  = 224
	LockPerson   = 225
	RecordAudit  = 226
	BeginSession = 227
	EndSession   = 228

	// Package core/blobs. Any node proposes them.
	BeginBlob    = 232
	WriteBlob    = 233
	FinishBlob   = 234
	AbortBlob    = 235
	DeleteBlob   = 236
	SetBlobQuota = 237

	// Package server/owners. The cluster's own.
	SaveOwnerErasure = 250
	PurgeOwnerEvents = 251
)

// OfMachine reports whether a number lies in a range of the state machines.
func OfMachine(number uint32) bool {
	return number >= MachineFirst && number <= MachineLast || number >= SecondFirst && number <= SecondLast
}

// OfCluster reports whether a number is kept for the cluster's own operations in package core.
func OfCluster(number uint32) bool { return number > MachineLast && !OfMachine(number) }
