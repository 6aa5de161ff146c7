package api

import (
	"context"
	"net/http"
	"path"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
)

// procedure is the row of one procedure of the schema.
type procedure struct {
	name    string // such as /edri.v1.Events/Commit
	need    need
	handler func(*service, connect.HandlerOption) http.Handler
}

// table has the rows of procedures. Unary and the functions below it add a row.
type table []procedure

// procedures has the rows of all services. It never changes.
var procedures = allProcedures()

func allProcedures() (t table) {
	registerAccessAPI(&t)
	registerClusterAPI(&t)
	registerEventAPI(&t)
	registerInspectAPI(&t)
	registerKeyAPI(&t)
	registerLinkAPI(&t)
	registerRequestAPI(&t)
	registerScheduleAPI(&t)
	registerSubscriptionAPI(&t)
	registerTunnelAPI(&t)
	registerWorkflowAPI(&t)
	return t
}

// service returns the full name of the procedure's service, such as edri.v1.Events.
func (p procedure) service() string { return path.Base(path.Dir(p.name)) }

// Handlers are methods of service, written as (*service).name.
type (
	unaryHandler[Req, Res any]        = func(*service, context.Context, *Req) (*Res, error)
	serverStreamHandler[Req, Res any] = func(*service, context.Context, *connect.Request[Req], *connect.ServerStream[Res]) error
	twoWayHandler[Req, Res any]       = func(*service, context.Context, *connect.BidiStream[Req, Res]) error
)

// unary adds a procedure with one request and one response.
func unary[Req, Res any](t *table, name string, handle unaryHandler[Req, Res], n need) {
	*t = append(*t, procedure{name, n, func(s *service, common connect.HandlerOption) http.Handler {
		return endLine(connect.NewUnaryHandler(name, func(ctx context.Context, r *connect.Request[Req]) (*connect.Response[Res], error) {
			limit, err := answerLimitOf(r.Header())
			if err != nil {
				return nil, err
			}
			response, err := handle(s, ctx, r.Msg)
			if err == nil {
				err = limit.fit(response, n.changes)
			}
			if err != nil {
				return nil, err
			}
			return connect.NewResponse(response), nil
		}, common))
	}})
}

// decoded adapts a handler that needs only the request's message, and not its bytes.
func decoded[M, Res any](handle unaryHandler[M, Res]) unaryHandler[wire.Frame[M], Res] {
	return func(s *service, ctx context.Context, f *wire.Frame[M]) (*Res, error) {
		request, err := f.Message()
		if err != nil {
			return nil, invalid(err)
		}
		return handle(s, ctx, request)
	}
}

// oneOp returns a handler that commits its request as one operation. pick takes the response from the result.
func oneOp[M, Res any](op int32, pick func(*edriv1.OpResult) *Res) unaryHandler[wire.Frame[M], Res] {
	return func(s *service, ctx context.Context, f *wire.Frame[M]) (*Res, error) {
		result, err := executeFrame(ctx, s, op, f)
		if err != nil {
			return nil, err
		}
		return pick(result), nil
	}
}

// opWithoutResult is oneOp for an operation whose response is empty.
func opWithoutResult[M, Res any](op int32) unaryHandler[wire.Frame[M], Res] {
	return func(s *service, ctx context.Context, f *wire.Frame[M]) (*Res, error) {
		if _, err := f.Message(); err != nil {
			return nil, invalid(err)
		}
		if _, err := s.execute(ctx, wire.AppendOp(nil, op, f.Bytes, nil)); err != nil {
			return nil, err
		}
		return new(Res), nil
	}
}

// namedOp returns a handler for an operation on a bucket, schedule or subscription. change commits
// the operation, and reads the new state by the name in the request.
func namedOp[M, Res any](op int32, name func(*M) string,
	change func(*service, context.Context, int32, []byte, string) (*Res, error),
) unaryHandler[wire.Frame[M], Res] {
	return func(s *service, ctx context.Context, f *wire.Frame[M]) (*Res, error) {
		request, err := f.Message()
		if err != nil {
			return nil, invalid(err)
		}
		return change(s, ctx, op, f.Bytes, name(request))
	}
}

// serverStream adds a procedure with one request and a stream of responses.
func serverStream[Req, Res any](t *table, name string, handle serverStreamHandler[Req, Res], n need) {
	*t = append(*t, procedure{name, n, func(s *service, common connect.HandlerOption) http.Handler {
		return connect.NewServerStreamHandler(name, func(ctx context.Context, r *connect.Request[Req], stream *connect.ServerStream[Res]) error {
			return handle(s, ctx, r, stream)
		}, common)
	}})
}

// anyCommitSize is the option of a stream that many calls share. A client does not know that this node has a lower
// limit for commits. The node reads the frame all the same, and refuses one large commit without ending the stream.
var anyCommitSize = connect.WithReadMaxBytes(2*event.DefaultLimits().Commit + 64<<10)

// twoWayStream adds a procedure with a stream in each direction. Its options override the common ones.
func twoWayStream[Req, Res any](t *table, name string, handle twoWayHandler[Req, Res], n need, options ...connect.HandlerOption) {
	*t = append(*t, procedure{name, n, func(s *service, common connect.HandlerOption) http.Handler {
		return connect.NewBidiStreamHandler(name, func(ctx context.Context, stream *connect.BidiStream[Req, Res]) error {
			return handle(s, ctx, stream)
		}, common, connect.WithHandlerOptions(options...))
	}})
}

// unaryAtLeader is unary for a handler that needs the leader's memory, such as its leases or its
// workers. A follower checks the caller and passes the call on.
func unaryAtLeader[M, Res any](t *table, name string, handle unaryHandler[wire.Frame[M], Res], n need) {
	unary(t, name, atLeader(name, n.changes, handle), n)
}

// twoWayStreamAtLeader is the same for twoWayStream.
func twoWayStreamAtLeader[M, R any](t *table, name string, handle twoWayHandler[wire.Frame[M], wire.Frame[R]], n need, options ...connect.HandlerOption) {
	twoWayStream(t, name, streamAtLeader(name, handle), n, options...)
}

func (s *service) mountProcedures(mux *http.ServeMux) {
	_, watchesLosses := s.cfg.Node.(lossWatcher)
	_, archives := s.cfg.Node.(archivingNode)
	absent := map[string]bool{
		edriv1connect.ArchiveName:       !archives,
		edriv1connect.FailoverName:      !watchesLosses,
		edriv1connect.SubscriptionsName: s.cfg.Router == nil,
		edriv1connect.LossesName:        s.cfg.Router == nil,
		edriv1connect.RequestsName:      s.cfg.Router == nil,
		edriv1connect.FilesName:         s.cfg.Router == nil,
		edriv1connect.KeysName:          !s.cfg.Keys,
		edriv1connect.SchedulesName:     s.cfg.Schedules == nil,
		edriv1connect.DelayedName:       s.cfg.Schedules == nil,
		edriv1connect.WorkflowsName:     s.cfg.Workflows == nil,
		edriv1connect.QueuesName:        s.cfg.Workflows == nil,
		edriv1connect.RepairsName:       s.cfg.Workflows == nil,
		edriv1connect.LinksName:         s.cfg.Links == nil,
		edriv1connect.AccessName:        s.cfg.Access == nil,
		edriv1connect.PeopleName:        s.cfg.Access == nil,
		edriv1connect.TunnelsName:       s.cfg.Tunnels == nil,
		edriv1connect.TunnelOutputName:  s.cfg.Tunnels == nil,
	}
	for _, p := range procedures {
		if absent[p.service()] {
			continue
		}
		p.mount(mux, s)
	}
}

// mount serves the procedure, behind the check of its rights.
func (p procedure) mount(mux *http.ServeMux, s *service) {
	mux.Handle(p.name, p.handler(s, connect.WithHandlerOptions(
		connect.WithCodec(wire.Binary{}),
		connect.WithCodec(wire.JSON{}),
		connect.WithCodec(wire.JSON{Charset: true}),
		connect.WithReadMaxBytes(s.maxMessage()),
		connect.WithCompressMinBytes(1024),
		connect.WithInterceptors(&interceptor{s}, guard{p.need}),
	)))
}

// registerAccessAPI adds the procedures of its services to a table.
func registerAccessAPI(t *table) {
	addAccess(t)
	addPeople(t)
}

// registerClusterAPI adds the procedures of its services to a table.
func registerClusterAPI(t *table) {
	addArchive(t)
	addBackup(t)
	addDeletions(t)
	addFailover(t)
	addMembers(t)
	addRetention(t)
	addStatus(t)
}

// registerKeyAPI adds the procedures of its services to a table.
func registerKeyAPI(t *table) {
	addBuckets(t)
	addGetmany(t)
	addKeys(t)
	addWatch(t)
}

// registerRequestAPI adds the procedures of its services to a table.
func registerRequestAPI(t *table) {
	addCallStream(t)
	addFiles(t)
	addRequests(t)
}

// registerEventAPI adds the procedures of its services to a table.
func registerEventAPI(t *table) {
	addCommit(t)
	addCommitMany(t)
	addCommitStream(t)
	addGet(t)
	addProducers(t)
	addRead(t)
	addTypes(t)
}

// registerSubscriptionAPI adds the procedures of its services to a table.
func registerSubscriptionAPI(t *table) {
	addDeadletters(t)
	addDeliver(t)
	addFetch(t)
	addLosses(t)
	addSubscriptions(t)
	addSubscriptionsRead(t)
	addSubscriptionsWait(t)
}

// registerScheduleAPI adds the procedures of its services to a table.
func registerScheduleAPI(t *table) {
	addDelayed(t)
	addSchedules(t)
}

// registerInspectAPI adds the procedures of its services to a table.
func registerInspectAPI(t *table) {
	addInspect(t)
	addStory(t)
}

// registerLinkAPI adds the procedures of its services to a table.
func registerLinkAPI(t *table) {
	addLinks(t)
}

// registerWorkflowAPI adds the procedures of its services to a table.
func registerWorkflowAPI(t *table) {
	addQueues(t)
	addWork(t)
	addWorkflowVersions(t)
	addWorkflows(t)
	addWorkflowsComplete(t)
	addWorkflowsFailures(t)
	addWorkflowsList(t)
	addWorkflowsRetry(t)
	addWorkflowsWait(t)
	addWorkflowsWaitStream(t)
}

// registerTunnelAPI adds the procedures of its services to a table.
func registerTunnelAPI(t *table) {
	addTunnels(t)
	addTunnelsConnect(t)
	addTunnelsOutput(t)
	addTunnelsWrite(t)
}
