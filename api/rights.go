package api

import (
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/core"
)

// need says how the rights of a procedure's caller are checked.
type need struct {
	// rights of a request that the caller must have before the handler is called; nil: see why.
	rights func(request proto.Message) []core.Right
	// why there are none to be checked before.
	why reason
	// changes says that the handler changes something, though not by a commit of the caller.
	changes bool
}

// reason is why a procedure has no rights of its own.
type reason int

const (
	// byCommit: the request is a commit, or becomes one. The node checks its operations.
	byCommit reason = iota + 1
	// filtered: the handler leaves out everything that is hidden from the caller.
	filtered
	// inHandler: the handler asks, since the right depends on more than the request.
	inHandler
)

func on[M proto.Message](verb core.Verb, object core.Object, name func(M) string) need {
	return need{changes: verb == core.Control, rights: func(request proto.Message) []core.Right {
		return []core.Right{{Verb: verb, Object: object, Name: name(request.(M))}}
	}}
}

func part(verb core.Verb, name string) need {
	return need{changes: verb == core.Control, rights: func(proto.Message) []core.Right {
		return []core.Right{{Verb: verb, Object: core.Cluster, Name: name}}
	}}
}

// needs has every procedure. One that is missing is refused to everybody.
var needs = map[string]need{
	edriv1connect.EventsCommitProcedure:         {why: byCommit},
	edriv1connect.EventsCommitStreamProcedure:   {why: byCommit},
	edriv1connect.EventsReadProcedure:           {why: filtered},
	edriv1connect.EventsTailProcedure:           {why: filtered},
	edriv1connect.EventsGetProcedure:            {why: filtered},
	edriv1connect.EventsListStreamsProcedure:    {why: filtered},
	edriv1connect.EventsListProducersProcedure:  {why: filtered},
	edriv1connect.EventsDeleteProducerProcedure: {why: byCommit},

	edriv1connect.ClusterStatusProcedure:           {why: filtered},
	edriv1connect.ClusterRemoveMemberProcedure:     part(core.Control, core.PartMembers),
	edriv1connect.ClusterReplaceMemberProcedure:    part(core.Control, core.PartMembers),
	edriv1connect.ClusterResumeProcedure:           part(core.Control, core.PartStatus),
	edriv1connect.ClusterGetRetentionProcedure:     part(core.Read, core.PartRetention),
	edriv1connect.ClusterSetRetentionProcedure:     part(core.Control, core.PartRetention),
	edriv1connect.ClusterSetRetentionRuleProcedure: part(core.Control, core.PartRetention),
	edriv1connect.ClusterPurgeStreamProcedure:      part(core.Control, core.PartRetention),
	edriv1connect.ClusterEraseProcedure:            part(core.Control, core.PartRetention),
	edriv1connect.AdminBackupProcedure:             part(core.Read, core.PartBackup),

	edriv1connect.AccessSetRoleProcedure:     part(core.Control, core.PartAccess),
	edriv1connect.AccessDeleteRoleProcedure:  part(core.Control, core.PartAccess),
	edriv1connect.AccessBindRoleProcedure:    part(core.Control, core.PartAccess),
	edriv1connect.AccessUnbindRoleProcedure:  part(core.Control, core.PartAccess),
	edriv1connect.AccessAddTokenProcedure:    part(core.Control, core.PartAccess),
	edriv1connect.AccessDeleteTokenProcedure: part(core.Control, core.PartAccess),
	edriv1connect.AccessRevokeKeyProcedure:   part(core.Control, core.PartAccess),
	edriv1connect.AccessRestoreKeyProcedure:  part(core.Control, core.PartAccess),
	edriv1connect.AccessListProcedure:        part(core.Read, core.PartAccess),

	edriv1connect.TypesApplyProcedure: {why: inHandler, changes: true}, // for each difference
	edriv1connect.TypesListProcedure:  {why: filtered},
	edriv1connect.TypesGetProcedure:   on(core.Read, core.EventTypes, (*edriv1.GetTypeRequest).GetName),

	edriv1connect.SubscriptionsCreateProcedure:   {why: byCommit},
	edriv1connect.SubscriptionsUpdateProcedure:   {why: byCommit},
	edriv1connect.SubscriptionsDeleteProcedure:   {why: byCommit},
	edriv1connect.SubscriptionsPauseProcedure:    {why: byCommit},
	edriv1connect.SubscriptionsSeekProcedure:     {why: byCommit},
	edriv1connect.SubscriptionsRedriveProcedure:  {why: byCommit},
	edriv1connect.SubscriptionsDismissProcedure:  {why: byCommit},
	edriv1connect.SubscriptionsGetProcedure:      {why: inHandler}, // read or define
	edriv1connect.SubscriptionsListProcedure:     {why: filtered},
	edriv1connect.SubscriptionsListDeadProcedure: on(core.Read, core.Subscriptions, (*edriv1.ListDeadRequest).GetSubscription),
	edriv1connect.SubscriptionsWaitProcedure:     on(core.Read, core.Subscriptions, (*edriv1.WaitSubscriptionRequest).GetName),
	edriv1connect.SubscriptionsDeliverProcedure:  on(core.Consume, core.Subscriptions, (*edriv1.DeliverRequest).GetSubscription),
	edriv1connect.SubscriptionsFetchProcedure:    on(core.Consume, core.Subscriptions, (*edriv1.FetchRequest).GetSubscription),
	edriv1connect.SubscriptionsExtendProcedure:   on(core.Consume, core.Subscriptions, (*edriv1.ExtendRequest).GetSubscription),

	edriv1connect.RequestsSendProcedure:       {why: byCommit},
	edriv1connect.RequestsCallProcedure:       {why: byCommit},
	edriv1connect.RequestsAttachProcedure:     {why: inHandler},
	edriv1connect.RequestsCallStreamProcedure: {why: byCommit},

	edriv1connect.KeysCreateBucketProcedure: {why: byCommit},
	edriv1connect.KeysUpdateBucketProcedure: {why: byCommit},
	edriv1connect.KeysDeleteBucketProcedure: {why: byCommit},
	edriv1connect.KeysPutProcedure:          {why: byCommit},
	edriv1connect.KeysDeleteProcedure:       {why: byCommit},
	edriv1connect.KeysTransactProcedure:     {why: byCommit},
	edriv1connect.KeysGetBucketProcedure: on(core.Read, core.Keys, func(r *edriv1.GetBucketRequest) string {
		return r.Name + "/*"
	}),
	edriv1connect.KeysListBucketsProcedure: {why: filtered},
	edriv1connect.KeysGetProcedure: on(core.Read, core.Keys, func(r *edriv1.GetKeyRequest) string {
		return r.Bucket + "/" + r.Key
	}),
	edriv1connect.KeysGetManyProcedure:   {why: inHandler}, // for each key
	edriv1connect.KeysGetStreamProcedure: {why: inHandler},
	edriv1connect.KeysListProcedure: on(core.Read, core.Keys, func(r *edriv1.ListKeysRequest) string {
		return r.Bucket + "/" + r.Prefix + "*"
	}),
	edriv1connect.KeysHistoryProcedure: on(core.Read, core.Keys, func(r *edriv1.KeyHistoryRequest) string {
		return r.Bucket + "/" + r.Key
	}),
	edriv1connect.KeysWatchProcedure: on(core.Read, core.Keys, func(r *edriv1.WatchKeysRequest) string {
		if r.Key != "" {
			return r.Bucket + "/" + r.Key
		}
		return r.Bucket + "/" + r.Prefix + "*"
	}),

	edriv1connect.SchedulesCreateProcedure:       {why: byCommit},
	edriv1connect.SchedulesUpdateProcedure:       {why: byCommit},
	edriv1connect.SchedulesDeleteProcedure:       {why: byCommit},
	edriv1connect.SchedulesPauseProcedure:        {why: byCommit},
	edriv1connect.SchedulesTriggerProcedure:      {why: byCommit},
	edriv1connect.SchedulesBackfillProcedure:     {why: byCommit},
	edriv1connect.SchedulesStopBackfillProcedure: {why: byCommit},
	edriv1connect.SchedulesAppendLaterProcedure:  {why: byCommit},
	edriv1connect.SchedulesCancelLaterProcedure:  {why: byCommit},
	edriv1connect.SchedulesGetProcedure:          on(core.Read, core.Schedules, (*edriv1.GetScheduleRequest).GetName),
	edriv1connect.SchedulesListProcedure:         {why: filtered},
	edriv1connect.SchedulesPreviewProcedure: {rights: func(request proto.Message) []core.Right {
		if name := request.(*edriv1.PreviewScheduleRequest).Name; name != "" {
			return []core.Right{{Verb: core.Read, Object: core.Schedules, Name: name}}
		}
		return nil // it only reckons
	}},

	edriv1connect.WorkflowsDefineProcedure:          {why: byCommit},
	edriv1connect.WorkflowsSetVersionProcedure:      {why: byCommit},
	edriv1connect.WorkflowsStartProcedure:           {why: byCommit},
	edriv1connect.WorkflowsSignalProcedure:          {why: byCommit},
	edriv1connect.WorkflowsUpdateProcedure:          {why: byCommit},
	edriv1connect.WorkflowsCancelProcedure:          {why: byCommit},
	edriv1connect.WorkflowsTerminateProcedure:       {why: byCommit},
	edriv1connect.WorkflowsPauseProcedure:           {why: byCommit},
	edriv1connect.WorkflowsRetryProcedure:           {why: byCommit},
	edriv1connect.WorkflowsCompleteProcedure:        {why: byCommit},
	edriv1connect.WorkflowsResetProcedure:           {why: byCommit},
	edriv1connect.WorkflowsDeleteProcedure:          {why: byCommit},
	edriv1connect.WorkflowsMoveRunsProcedure:        on(core.Control, core.Workflows, (*edriv1.MoveRunsRequest).GetWorkflow),
	edriv1connect.WorkflowsListDefinitionsProcedure: {why: filtered},
	edriv1connect.WorkflowsListVersionsProcedure:    {why: filtered},
	edriv1connect.WorkflowsListProcedure:            {why: filtered},
	// The right is to the run's workflow, which the request does not name.
	edriv1connect.WorkflowsGetProcedure:      {why: inHandler},
	edriv1connect.WorkflowsQueryProcedure:    {why: inHandler},
	edriv1connect.WorkflowsWaitProcedure:     {why: inHandler},
	edriv1connect.WorkflowsWaitManyProcedure: {why: inHandler},
	edriv1connect.WorkflowsWorkProcedure: {rights: func(request proto.Message) []core.Right {
		var rights []core.Right
		for _, w := range request.(*edriv1.WorkRequest).Workflows {
			rights = append(rights, core.Right{Verb: core.Work, Object: core.Workflows, Name: w.Type})
		}
		return rights
	}},
}
