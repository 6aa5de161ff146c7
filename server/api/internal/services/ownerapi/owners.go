package ownerapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/server/owners"
)

// Register adds this package's procedures to a table. The handlers check the rights to the data that they find.
func Register(t *rpc.Table) {
	erases := auth.On(core.Erase, core.Streams, (*edriv1.EraseOwnerRequest).GetOwner)
	erases.Changes = true
	rpc.Unary(t, rpcnames.OwnersEraseProcedure, rpc.Decoded(erase), erases.Audited(owners.TypeErasing))
	rpc.Unary(t, rpcnames.OwnersShowProcedure, rpc.Decoded(show),
		auth.On(core.Erase, core.Streams, (*edriv1.ShowOwnerRequest).GetOwner).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.OwnersGetErasureProcedure, rpc.Decoded(getErasure),
		auth.On(core.Erase, core.Streams, (*edriv1.GetOwnerErasureRequest).GetOwner).Unaudited(auth.OnlyReads))
}

// scoped is a request that says which data belongs to an owner.
type scoped interface {
	GetOwner() string
	GetStreams() []string
	GetKeys() []string
	GetRuns() string
}

// freshView returns a view with all acknowledged commits, if the owner is valid.
func freshView(ctx context.Context, s *backend.Service, owner string) (*core.View, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	if err := owners.CheckOwner(v, owner); err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

func scopeOf(ctx context.Context, s *backend.Service, v *core.View, r scoped) (owners.Scope, error) {
	scope := owners.Scope{Owner: r.GetOwner(), Streams: r.GetStreams(), Keys: r.GetKeys()}
	if err := scope.Check(); err != nil {
		return scope, err
	}
	if err := auth.CallerOf(ctx).Needs(scope.Rights()...); err != nil {
		return scope, err
	}
	if err := scope.AddRuns(v, timeOf(s.Config.Node.Now()), r.GetRuns()); err != nil {
		return scope, err
	}
	return scope, scope.Check()
}

func show(ctx context.Context, s *backend.Service, r *edriv1.ShowOwnerRequest) (*edriv1.OwnerReport, error) {
	v, err := freshView(ctx, s, r.Owner)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	scope, err := scopeOf(ctx, s, v, r)
	if err != nil {
		return nil, err
	}
	found, err := owners.Find(v, &scope)
	if err != nil {
		return nil, apierror.TryAgainIfCompacted(err)
	}
	if err := auth.CallerOf(ctx).Needs(found.Rights()...); err != nil {
		return nil, err
	}
	unreached, err := scope.Unfound(v, nil)
	if err == nil {
		unreached, err = owners.UnreachedPlaces(v, s.Config.Node.Now(), unreached)
	}
	if err != nil {
		return nil, apierror.TryAgainIfCompacted(err)
	}
	report := &edriv1.OwnerReport{Owner: r.Owner, Counts: countsMessage(found.Counts), Unreached: unreachedMessages(unreached)}
	latest, err := owners.Latest(v, r.Owner)
	if err == nil && latest != nil {
		report.Erasure, err = erasureMessage(s, latest)
	}
	return report, err
}

func erase(ctx context.Context, s *backend.Service, r *edriv1.EraseOwnerRequest) (*edriv1.OwnerErasure, error) {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	if err := s.Config.Node.Paused(); err != nil {
		return nil, err
	}
	for {
		e, err := plan(ctx, s, r)
		if err != nil {
			return nil, err
		}
		err = e.Start(ctx, s.Config.Node)
		if err == nil {
			return erasureMessage(s, e)
		}
		if event.CodeOf(err) != event.CodeRevisionConflict { // else the leader has just saved its progress
			return nil, err
		}
	}
}

func plan(ctx context.Context, s *backend.Service, r *edriv1.EraseOwnerRequest) (*owners.Erasure, error) {
	v, err := freshView(ctx, s, r.Owner)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	scope, err := scopeOf(ctx, s, v, r)
	if err != nil {
		return nil, err
	}
	caller := auth.CallerOf(ctx)
	request := owners.Erasure{Scope: scope, OpenRuns: r.OpenRuns, StartedBy: caller.Submits().Principal, Started: s.Config.Node.Now()}
	return owners.Plan(v, request, caller.Needs)
}

func getErasure(ctx context.Context, s *backend.Service, r *edriv1.GetOwnerErasureRequest) (*edriv1.OwnerErasure, error) {
	v, err := freshView(ctx, s, r.Owner)
	if err != nil {
		return nil, err
	}
	e, err := owners.Latest(v, r.Owner)
	v.Close()
	if err != nil {
		return nil, err
	}
	if e == nil {
		return nil, event.Errorf(event.CodeNotFound, "nobody has asked to erase owner %s", r.Owner)
	}
	return erasureMessage(s, e)
}
