package server

import (
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

const sampleEvent = `{"id":"1","source":"/s","specVersion":"1.0","type":"t","attributes":{"edrikind":{"ceString":"request"}}}`

// samples are messages that the node finds valid, by their names. Others are valid when empty.
var samples = map[protoreflect.Name]string{
	"Append":               `{"stream":"s","event":` + sampleEvent + `}`,
	"OpenProducer":         `{"name":"p"}`,
	"DeleteProducer":       `{"name":"p"}`,
	"CreateSubscription":   `{"name":"s","start":{"now":true}}`,
	"UpdateSubscription":   `{"name":"s"}`,
	"DeleteSubscription":   `{"name":"s"}`,
	"PauseSubscription":    `{"name":"s"}`,
	"SeekSubscription":     `{"name":"s","start":{"now":true}}`,
	"Redrive":              `{"subscription":"s"}`,
	"Dismiss":              `{"subscription":"s","reason":"r"}`,
	"DismissLosses":        `{"name":"s"}`,
	"ChangePending":        `{"subscription":"s","position":1}`,
	"StoryRequest":         `{"position":1}`,
	"Settle":               `{"subscription":"s","position":1,"token":"AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB"}`,
	"SendRequest":          `{"stream":"s","event":` + sampleEvent + `}`,
	"Respond":              `{"request":1,"stream":"s","event":{"id":"1","source":"/s","specVersion":"1.0","type":"t","attributes":{"edrikind":{"ceString":"response"}}}}`,
	"CreateBucket":         `{"name":"b"}`,
	"UpdateBucket":         `{"name":"b"}`,
	"DeleteBucket":         `{"name":"b"}`,
	"PutKey":               `{"bucket":"b","key":"k"}`,
	"DeleteKey":            `{"bucket":"b","key":"k"}`,
	"CompareKey":           `{"bucket":"b","key":"k","exists":true}`,
	"CheckStream":          `{"stream":"s","exists":true}`,
	"KeyTransaction":       `{"then":[{"put":{"bucket":"b","key":"k"}}]}`,
	"CreateSchedule":       `{"name":"s","spec":` + sampleSpec + `}`,
	"UpdateSchedule":       `{"name":"s","spec":` + sampleSpec + `}`,
	"DeleteSchedule":       `{"name":"s"}`,
	"PauseSchedule":        `{"name":"s"}`,
	"TriggerSchedule":      `{"name":"s"}`,
	"BackfillSchedule":     `{"name":"s","from":1,"to":2}`,
	"StopBackfill":         `{"name":"s"}`,
	"AppendLater":          `{"stream":"s","at":4102444800000000000,"event":` + sampleEvent + `}`,
	"CancelLater":          `{"source":"/s","id":"1"}`,
	"DefineWorkflow":       `{"name":"w","version":1}`,
	"AnswerChanges":        `{"workflow":"w","answers":[{"name":"s","work":"SAME"}]}`,
	"SetWorkflowVersion":   `{"name":"w"}`,
	"StartRun":             `{"id":"new","type":"w","version":1}`,
	"SignalRun":            `{"id":"r","signal":{"name":"n"}}`,
	"UpdateRun":            `{"id":"r","updateId":"u","name":"n"}`,
	"CancelRun":            `{"id":"r"}`,
	"TerminateRun":         `{"id":"r"}`,
	"PauseRun":             `{"id":"r"}`,
	"RetryRun":             `{"id":"r"}`,
	"RetryStep":            `{"id":"r"}`,
	"PreviewRepairRequest": `{"reset":{"id":"r","revision":1}}`,

	"ResetRun":                 `{"id":"r","revision":1,"accept":["decided"]}`,
	"DismissRun":               `{"id":"r"}`,
	"StartBulkRepair":          `{"workflow":"w"}`,
	"StopBulkRepair":           `{"workflow":"w","number":1}`,
	"DismissForgottenFailures": `{"workflow":"w","runs":1}`,
	"DeleteRun":                `{"id":"r"}`,
	"AdvanceRun":               `{"id":"r","advance":1}`,
	"CompleteStep":             `{"id":"r","step":"s","result":"1"}`,
	"BeginBlobRequest":         `{"name":"b","upload":"0123456789abcdef","ttl":3600e9}`,
	"WriteBlobRequest":         `{"name":"b","upload":"0123456789abcdef","data":"AA=="}`,
	"FinishBlobRequest":        `{"name":"b","upload":"fedcba9876543210","sha256":"` + strings.Repeat("0", 64) + `"}`,
	"AbortBlobRequest":         `{"name":"b","upload":"0123456789abcdef"}`,
	"ReadBlobRequest":          `{"id":"b/` + strings.Repeat("0", 64) + `"}`,
	"DeleteBlobRequest":        `{"id":"b/` + strings.Repeat("0", 64) + `"}`,
	"SetBlobQuotaRequest":      `{"bytes":1000000}`,
	"SetQueue":                 `{"name":"q"}`,
	"PauseQueue":               `{"name":"q"}`,
	"DeclaredQueue":            `{"name":"q"}`,
	"ResetQueue":               `{"name":"q"}`,
	"DeleteQueue":              `{"name":"q"}`,
	"GetQueueRequest":          `{"name":"q"}`,
	"OpenTunnel":               `{"keyHash":"` + sampleHash + `","ticket":"` + sampleTicket + `","event":` + sampleOpening + `}`,
	"AttachTunnel":             `{"subscription":"s","position":1,"token":"AQEBAQEBAQGAAAAAAAAAAQEBAQEBAQEB","ticket":"` + sampleTicket + `"}`,
	"WriteTunnel":              `{"tunnel":TUNNEL,"ticket":"` + sampleTicket + `","batch":1}`,
	"CloseTunnel":              `{"tunnel":TUNNEL}`,
	// The procedures find out more than their callers give.
	"reset_run":     `{"id":"r","revision":1,"through":1}`,
	"complete_step": `{"id":"r","step":"s","result":"1","through":1}`,

	"GetKey":         `{"bucket":"b","key":"k"}`,
	"AppendAction":   `{"stream":"s","event":{"specVersion":"1.0","type":"t"}}`,
	"RequestAction":  `{"stream":"s","event":{"specVersion":"1.0","type":"t"}}`,
	"SetRunTimer":    `{"seq":1,"after":1}`,
	"SendRunRequest": `{"seq":1,"stream":"s","timeout":1000000000,"event":` + sampleEvent + `}`,
	"AwaitRunEvent":  `{"seq":1,"type":"t"}`,
	"StartChildRun":  `{"seq":1,"start":{"id":"new","type":"w","version":1}}`,
	"AskPermit":      `{"seq":1,"queue":{"name":"q"}}`,
	"RunSend":        `{"seq":1,"startRun":{"id":"new","type":"w","version":1}}`,
	"drop_permit":    `1`,
	"CancelChildRun": `{"seq":1}`,
	"FinishUpdate":   `{"id":"u","result":"1"}`,
	"EndRun":         `{"status":"COMPLETED","result":"1"}`,
	"cancel_timer":   `1`, "drop_request": `1`, "drop_event": `1`, "set_attributes": `"{}"`,

	"Commit":                  `{"ops":[{"append":{"stream":"s","event":` + sampleEvent + `}}]}`,
	"CommitFrame":             `{"commits":[{"session":99,"sequence":1,"ops":[{"append":{"stream":"s","event":` + sampleEvent + `}}]}]}`,
	"CallFrame":               `{"calls":[{"id":1,"request":{"stream":"s","event":` + sampleEvent + `}}]}`,
	"GetRequest":              `{"position":1}`,
	"RemoveMemberRequest":     `{"member":"n9"}`,
	"ReplaceMemberRequest":    `{"member":"n9"}`,
	"SetRetentionRequest":     `{"events":1000000}`,
	"SetArchiveRequest":       `{"keep":3600000000000}`,
	"SetRetentionRuleRequest": `{"streamPrefix":"x/","age":3600000000000}`,
	"ShowOwnerRequest":        `{"owner":"nobody/n-1"}`,
	"EraseOwnerRequest":       `{"owner":"nobody/n-1"}`,
	"GetOwnerErasureRequest":  `{"owner":"nobody/n-1"}`,
	"PreviewDeletionRequest":  `{"erase":{}}`,
	"LinkBacklogRequest":      `{"name":"none"}`,
	"PurgeStreamRequest":      `{"stream":"none","before":1}`,
	"GetSubscriptionRequest":  `{"name":"s"}`,
	"ListDeadRequest":         `{"subscription":"s"}`,
	"WaitSubscriptionRequest": `{"name":"none"}`,
	"DeliverRequest":          `{"subscription":"s","member":"m","credits":1}`,
	"FetchRequest":            `{"subscription":"s"}`,
	"ExtendRequest":           `{"subscription":"s"}`,
	"AttachRequest":           `{"position":1,"wait":1}`,
	"OfferFilesRequest":       `{"stream":"s","key":"0123456789abcdef","wait":1}`,
	"ReadFileRequest":         `{"subscription":"s","key":"0123456789abcdef","length":1,"wait":1}`,
	"GetBucketRequest":        `{"name":"b"}`,
	"GetKeyRequest":           `{"bucket":"b","key":"k"}`,
	"GetManyKeysRequest":      `{"keys":[{"bucket":"b","key":"k"}]}`,
	"ListKeysRequest":         `{"bucket":"b"}`,
	"KeyHistoryRequest":       `{"bucket":"b","key":"k"}`,
	"WatchKeysRequest":        `{"bucket":"b"}`,
	"GetScheduleRequest":      `{"name":"s"}`,
	"PreviewScheduleRequest":  `{"spec":` + sampleSpec + `}`,
	"MoveRunsRequest":         `{"workflow":"w","from":1,"to":2}`,
	"QueryRunRequest":         `{"id":"r","name":"n"}`,
	"GetRunRequest":           `{"id":"r"}`,
	"WaitRunRequest":          `{"id":"r","wait":1}`,
	"WaitRunsRequest":         `{"runs":[{"id":"r","wait":1}]}`,
	"WorkRequest":             `{"worker":"w","rules":7,"firstRules":7,"workflows":[{"type":"w","version":1}]}`,
	"Role":                    `{"name":"r","grants":[{"may":["read"],"names":[{"object":"streams","names":["*"]}]}]}`,
	"DeleteRoleRequest":       `{"name":"none"}`,
	"BindRoleRequest":         `{"principal":"token/none","role":"reader"}`,
	"LockPersonRequest":       `{"principal":"oidc/1"}`,
	"AccessToken":             `{"name":"t","hash":"` + sampleHash + `"}`,
	"DeleteTokenRequest":      `{"hash":"` + sampleHash + `"}`,
	"ApplyTypesRequest":       `{"dryRun":true,"file":"c2V0OiBzCnR5cGVzOiB7d2Fsay5hOiB7fX0="}`, // set: s, with a type
	"GetTypeRequest":          `{"name":"none"}`,
	"ClaimRequest":            `{"subscription":"edri.answer.t","request":1,"cluster":"AQEBAQEBAQEBAQEBAQEBAQ=="}`,
	"WithdrawRequest":         `{"key":"k","link":"none"}`,
	"Receive":                 `{"link":"none"}`,
	"CreateLinkRequest":       `{"name":"l","config":{"to":["127.0.0.1"],"token":"missing","send":["t"]}}`, // it never dials
	"UpdateLinkRequest":       `{"name":"none"}`,
	"LinkRequest":             `{"name":"none"}`,
	"PauseLinkRequest":        `{"name":"none"}`,
	"SkipLinkEventRequest":    `{"name":"none"}`,
	"LinkGreeting":            `{"lineage":"AQEBAQEBAQEBAQEBAQEBAQA="}`,
	"LinkPull":                `{"name":"none"}`,
	"LinkPush":                `{"name":"none","batches":[{}]}`,
	"OpenTunnelRequest":       `{"key":"a key of a sample","ticket":"` + sampleTicket + `","event":` + sampleOpening + `}`,
	"TunnelPackets":           `{"packets":[{"channel":1,"join":{"tunnel":TUNNEL,"ticket":"` + sampleTicket + `"}}]}`,
	"WriteTunnelRequest":      `{"key":"a key of a sample","frame":{"number":1}}`,
	"ReadTunnelOutputRequest": `{"id":TUNNEL,"ticket":"` + sampleTicket + `"}`,
	"GetTunnelRequest":        `{"id":TUNNEL}`,
	"RevokedKey":              `{"name":"k","key":"` + sampleHash + `"}`,
}

const (
	sampleSpec    = `{"every":3600000000000,"action":{"append":{"stream":"s","event":{"specVersion":"1.0","type":"t"}}}}`
	sampleTicket  = "AQEBAQEBAQEBAQEBAQEBAQ=="
	sampleOpening = `{"id":"2","source":"/s","specVersion":"1.0","type":"t","attributes":{"edrikind":{"ceString":"tunnel"}}}`
	sampleHash    = "AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE="
)

// sample returns the message of the first name that has one.
func sample(names ...protoreflect.Name) string {
	for _, name := range names {
		if s := samples[name]; s != "" {
			return s
		}
	}
	return "{}"
}
