package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Frames of the procedures.
type (
	commitFrame       = wire.Frame[edriv1.Commit]
	commitResultFrame = wire.Frame[edriv1.CommitResult]
	commitsFrame      = wire.Frame[edriv1.CommitFrame]
	resultsFrame      = wire.Frame[edriv1.CommitResultFrame]
	readFrame         = wire.Frame[edriv1.ReadRequest]
	responseFrame     = wire.Frame[edriv1.ReadResponse]
	getFrame          = wire.Frame[edriv1.GetRequest]
	recordedFrame     = wire.Frame[edriv1.RecordedEvent]
	listFrame         = wire.Frame[edriv1.ListStreamsRequest]
	statusFrame       = wire.Frame[edriv1.StatusRequest]
	removeFrame       = wire.Frame[edriv1.RemoveMemberRequest]
	replaceFrame      = wire.Frame[edriv1.ReplaceMemberRequest]
	resumeFrame       = wire.Frame[edriv1.ResumeRequest]
	backupFrame       = wire.Frame[edriv1.BackupRequest]
	getRetentionFrame = wire.Frame[edriv1.GetRetentionRequest]
	setRetentionFrame = wire.Frame[edriv1.SetRetentionRequest]
	setRuleFrame      = wire.Frame[edriv1.SetRetentionRuleRequest]
	purgeStreamFrame  = wire.Frame[edriv1.PurgeStreamRequest]
	eraseFrame        = wire.Frame[edriv1.EraseRequest]
)

// service is the handlers' common state; it has none of its own.
type service struct {
	cfg      Config
	failures failures
	metrics  *metrics
	leader   *http.Client  // for calls that only the leader can answer
	progress time.Duration // progressInterval, but in tests
}

// Handler returns the handler of a node's whole HTTP interface.
func Handler(cfg Config) (http.Handler, error) {
	s, err := newService(cfg)
	if err != nil {
		return nil, err
	}
	return s.handler(), nil
}

func newService(cfg Config) (*service, error) {
	cfg, err := cfg.normalised()
	if err != nil {
		return nil, err
	}
	s := &service{
		cfg:      cfg,
		failures: failures{logger: cfg.Logger, corrupt: cfg.Corrupt},
		leader:   newLeaderClient(cfg.Node),
		progress: progressInterval,
	}
	s.metrics, err = newMetrics(cfg.Registerer)
	return s, err
}

func (s *service) handler() http.Handler {
	mux := http.NewServeMux()
	s.mountProcedures(mux)
	s.mountCloudEvents(mux)
	s.mountReflection(mux)
	s.mountHealth(mux)
	if s.cfg.Metrics != nil {
		mux.Handle("GET /metrics", ForReadersOf(core.PartMetrics, s.cfg.Metrics))
	}
	return s.held(s.bounded(mux))
}

func (s *service) mountProcedures(mux *http.ServeMux) {
	options := connect.WithHandlerOptions(
		connect.WithCodec(wire.Binary{}),
		connect.WithCodec(wire.JSON{}),
		connect.WithCodec(wire.JSON{Charset: true}),
		connect.WithReadMaxBytes(s.maxMessage()),
		connect.WithCompressMinBytes(1024),
		connect.WithInterceptors(&interceptor{s}, guard{}),
	)
	unary(mux, edriv1connect.EventsCommitProcedure, s.commit, options)
	unary(mux, edriv1connect.EventsGetProcedure, s.get, options)
	unary(mux, edriv1connect.EventsListStreamsProcedure, s.listStreams, options)
	unary(mux, edriv1connect.EventsListProducersProcedure, s.listProducers, options)
	unary(mux, edriv1connect.EventsDeleteProducerProcedure, s.deleteProducer, options)
	unary(mux, edriv1connect.ClusterStatusProcedure, s.status, options)
	unary(mux, edriv1connect.ClusterRemoveMemberProcedure, s.removeMember, options)
	unary(mux, edriv1connect.ClusterReplaceMemberProcedure, s.replaceMember, options)
	unary(mux, edriv1connect.ClusterResumeProcedure, s.resume, options)
	unary(mux, edriv1connect.ClusterGetRetentionProcedure, s.getRetention, options)
	unary(mux, edriv1connect.ClusterSetRetentionProcedure, s.setRetention, options)
	unary(mux, edriv1connect.ClusterSetRetentionRuleProcedure, s.setRetentionRule, options)
	unary(mux, edriv1connect.ClusterPurgeStreamProcedure, s.purgeStream, options)
	unary(mux, edriv1connect.ClusterEraseProcedure, s.erase, options)
	mux.Handle(edriv1connect.EventsCommitStreamProcedure,
		connect.NewBidiStreamHandler(edriv1connect.EventsCommitStreamProcedure, s.commitStream, options))
	mux.Handle(edriv1connect.EventsReadProcedure,
		connect.NewServerStreamHandler(edriv1connect.EventsReadProcedure, s.read, options))
	mux.Handle(edriv1connect.EventsTailProcedure,
		connect.NewServerStreamHandler(edriv1connect.EventsTailProcedure, s.tail, options))
	if s.cfg.Router != nil {
		s.mountRouter(mux, options)
	}
	if s.cfg.Keys {
		s.mountKeys(mux, options)
	}
	if s.cfg.Schedules != nil {
		s.mountSchedules(mux, options)
	}
	if s.cfg.Workflows != nil {
		s.mountWorkflows(mux, options)
	}
	s.mountTypes(mux, options)
	if s.cfg.Access != nil {
		s.mountAccess(mux, options)
	}
	mux.Handle(edriv1connect.AdminBackupProcedure,
		connect.NewServerStreamHandler(edriv1connect.AdminBackupProcedure, s.backup, options))
}

func (s *service) mountRouter(mux *http.ServeMux, options connect.HandlerOption) {
	unary(mux, edriv1connect.SubscriptionsCreateProcedure, s.createSubscription, options)
	unary(mux, edriv1connect.SubscriptionsUpdateProcedure, s.updateSubscription, options)
	unary(mux, edriv1connect.SubscriptionsDeleteProcedure, s.deleteSubscription, options)
	unary(mux, edriv1connect.SubscriptionsPauseProcedure, s.pauseSubscription, options)
	unary(mux, edriv1connect.SubscriptionsSeekProcedure, s.seekSubscription, options)
	// Only the leader knows the members and their deliveries.
	unary(mux, edriv1connect.SubscriptionsGetProcedure, atLeader(s, edriv1connect.SubscriptionsGetProcedure, s.getSubscription), options)
	unary(mux, edriv1connect.SubscriptionsListProcedure, atLeader(s, edriv1connect.SubscriptionsListProcedure, s.listSubscriptions), options)
	unary(mux, edriv1connect.SubscriptionsListDeadProcedure, s.listDead, options)
	unary(mux, edriv1connect.SubscriptionsRedriveProcedure, s.redrive, options)
	unary(mux, edriv1connect.SubscriptionsDismissProcedure, s.dismiss, options)
	unary(mux, edriv1connect.SubscriptionsWaitProcedure, atLeader(s, edriv1connect.SubscriptionsWaitProcedure, s.waitSubscription), options)
	mux.Handle(edriv1connect.SubscriptionsDeliverProcedure, connect.NewBidiStreamHandler(edriv1connect.SubscriptionsDeliverProcedure,
		streamAtLeader(s, edriv1connect.SubscriptionsDeliverProcedure, s.deliver), options))
	unary(mux, edriv1connect.SubscriptionsFetchProcedure, atLeader(s, edriv1connect.SubscriptionsFetchProcedure, s.fetch), options)
	unary(mux, edriv1connect.SubscriptionsExtendProcedure, atLeader(s, edriv1connect.SubscriptionsExtendProcedure, s.extend), options)
	unary(mux, edriv1connect.RequestsSendProcedure, s.sendRequest, options)
	unary(mux, edriv1connect.RequestsCallProcedure, s.call, options)
	unary(mux, edriv1connect.RequestsAttachProcedure, s.attach, options)
	mux.Handle(edriv1connect.RequestsCallStreamProcedure,
		connect.NewBidiStreamHandler(edriv1connect.RequestsCallStreamProcedure, s.callStream, options))
}

func (s *service) mountSchedules(mux *http.ServeMux, options connect.HandlerOption) {
	unary(mux, edriv1connect.SchedulesCreateProcedure, s.createSchedule, options)
	unary(mux, edriv1connect.SchedulesUpdateProcedure, s.updateSchedule, options)
	unary(mux, edriv1connect.SchedulesDeleteProcedure, s.deleteSchedule, options)
	unary(mux, edriv1connect.SchedulesPauseProcedure, s.pauseSchedule, options)
	unary(mux, edriv1connect.SchedulesTriggerProcedure, s.triggerSchedule, options)
	unary(mux, edriv1connect.SchedulesBackfillProcedure, s.backfillSchedule, options)
	unary(mux, edriv1connect.SchedulesStopBackfillProcedure, s.stopBackfill, options)
	unary(mux, edriv1connect.SchedulesGetProcedure, s.getSchedule, options)
	unary(mux, edriv1connect.SchedulesListProcedure, s.listSchedules, options)
	unary(mux, edriv1connect.SchedulesPreviewProcedure, s.previewSchedule, options)
	unary(mux, edriv1connect.SchedulesAppendLaterProcedure, s.appendLater, options)
	unary(mux, edriv1connect.SchedulesCancelLaterProcedure, s.cancelLater, options)
}

// unary mounts a procedure of one request and one response.
func unary[Req, Res any](mux *http.ServeMux, procedure string,
	handle func(context.Context, *Req) (*Res, error), options connect.HandlerOption) {
	mux.Handle(procedure, endLine(connect.NewUnaryHandler(procedure,
		func(ctx context.Context, r *connect.Request[Req]) (*connect.Response[Res], error) {
			response, err := handle(ctx, r.Msg)
			if err != nil {
				return nil, err
			}
			return connect.NewResponse(response), nil
		}, options)))
}

// endLine ends answers in JSON with a newline, so that a shell's prompt does not follow them on
// the same line.
func endLine(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, r)
		if h := w.Header(); strings.HasPrefix(h.Get("Content-Type"), "application/json") && h.Get("Content-Encoding") == "" {
			_, _ = io.WriteString(w, "\n") // the caller is gone otherwise
		}
	})
}

// maxMessage is the size of the largest message that is read: a commit in JSON
// is longer than the commit, by a third for binary data.
func (s *service) maxMessage() int { return 2*s.cfg.Limits.Commit + 64<<10 }

// bounded refuses a request that says beforehand that it is too large, so that
// the error has both numbers, and gives handlers of streams a way to stop to
// read.
func (s *service) bounded(next http.Handler) http.Handler {
	writer := connect.NewErrorWriter()
	limit := int64(s.maxMessage())
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength <= limit {
			r = r.WithContext(withResponse(r.Context(), w))
			if r.ContentLength < 0 && r.ProtoMajor == 1 { // in HTTP/2 it may be a stream of many messages
				r.Body = chunkedBody{http.MaxBytesReader(w, r.Body, limit)}
			}
			next.ServeHTTP(w, r)
			return
		}
		e := event.TooLarge("request in bytes", r.ContentLength, limit)
		if !writer.IsSupported(r) {
			writeProblem(w, newProblem(e))
			return
		}
		_ = writer.Write(w, r, rpcError(e)) // the caller is gone otherwise
	})
}

// chunkedBody fails with too_large at the limit of its http.MaxBytesReader. connect by itself would
// read a body of any length, and answer without edri's code.
type chunkedBody struct{ io.ReadCloser }

// Read implements io.Reader.
func (b chunkedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if large := (*http.MaxBytesError)(nil); errors.As(err, &large) {
		err = rpcError(event.TooLarge("request in bytes", large.Limit+1, large.Limit))
	}
	return n, err
}

// responseKey finds the request's http.ResponseWriter in a context, which
// connect keeps to itself.
type responseKey struct{}

func withResponse(ctx context.Context, w http.ResponseWriter) context.Context {
	return context.WithValue(ctx, responseKey{}, w)
}

// stopReading makes the read of a stream's request that is under way, and those that
// follow, fail at once. It is for streams both ways, which have HTTP/2: on HTTP/1.1 it
// would spoil the connection for the requests that follow.
func stopReading(ctx context.Context) {
	flowOf(ctx).end()
	if w, ok := ctx.Value(responseKey{}).(http.ResponseWriter); ok {
		// Without support the handler's end does it.
		_ = http.NewResponseController(w).SetReadDeadline(time.Unix(1, 0))
	}
}

// stopReadingWithNode is stopReading when the node stops, until the handler calls end.
func (s *service) stopReadingWithNode(ctx context.Context) (end func()) {
	stopped := make(chan struct{})
	stop := context.AfterFunc(s.cfg.Lifetime, func() {
		defer close(stopped)
		stopReading(ctx)
	})
	return func() {
		if !stop() {
			<-stopped // the response is not there any more when the handler has returned
		}
	}
}

// invalid is the error of a request that cannot be decoded.
func invalid(err error) error {
	return event.Errorf(event.CodeInvalid, "%v", err)
}
