package keyapi

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/managers/kv"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

type (
	getManyFrame = wire.Frame[edriv1.GetManyKeysRequest]
	foundFrame   = wire.Frame[edriv1.GetManyKeysResponse]
)

// Bounds of one GetMany.
const (
	maxManyKeys  = 1000
	maxManyBytes = 1 << 20 // of the answer; the key with which it is reached still comes
)

func registerGetMany(t *rpc.Table) {
	rpc.Unary(t, rpcnames.KeysGetManyProcedure, getManyKeys, auth.InHandler.Unaudited(auth.OnlyReads)) // for each key
	rpc.TwoWayStream(t, rpcnames.KeysGetStreamProcedure, getKeyStream, auth.InHandler.Unaudited(auth.OnlyReads), rpc.AnyCommitSize)
}

func getManyKeys(ctx context.Context, s *backend.Service, f *getManyFrame) (*foundFrame, error) {
	if f.Err != nil {
		return nil, apierror.Invalid(f.Err)
	}
	var g getMany
	found, err := g.answer(ctx, s, f.Bytes)
	return &foundFrame{Bytes: found}, err
}

// getKeyStream answers one request after the other; later requests wait in the connection. The
// receiving goroutine sends each answer itself, so nothing is ever queued.
func getKeyStream(ctx context.Context, s *backend.Service, stream *connect.BidiStream[getManyFrame, foundFrame]) error {
	var g getMany
	return rpc.ServeDuplex(ctx, s, stream, rpc.ServedStream{
		InFlight: new(rpc.InFlight),
		Flush:    func(func([]byte) error) error { return nil },
		Handle: func(ctx context.Context, request []byte) error {
			found, err := g.answer(ctx, s, request)
			if err != nil {
				return err
			}
			return stream.Send(&foundFrame{Bytes: found})
		},
	})
}

// getMany answers GetMany. It may be used again, for one at a time.
type getMany struct {
	request  getManyRequest
	response []byte
	entry    []byte
}

// answer reads keys in one view, after one wait for all of them: many readers' keys at
// a time cost little more than one reader's. The answer, an
// edri.v1.GetManyKeysResponse, is valid until the next call.
func (g *getMany) answer(ctx context.Context, s *backend.Service, request []byte) ([]byte, error) {
	if err := g.request.decode(request); err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, g.request.consistency, g.request.minPosition); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	reader := kv.NewReader(v)
	if cap(g.response) > 2*maxManyBytes { // an idle stream keeps no more
		g.response, g.entry = nil, nil
	}
	g.response = g.response[:0]
	hides := auth.CallerOf(ctx).Hides(core.Read, core.Keys)
	for _, k := range g.request.keys {
		if right := (core.Right{Verb: core.Read, Object: core.Keys, Name: string(k.bucket) + "/" + string(k.key)}); hides != nil && hides(right.Name) {
			return nil, auth.CallerOf(ctx).Needs(right)
		}
		if len(g.response) >= maxManyBytes {
			break
		}
		if err := g.add(&reader, k); err != nil {
			return nil, err
		}
	}
	g.response = wire.AppendFoundPosition(g.response, uint64(v.Journal().Last()))
	return g.response, nil
}

// add adds a key, or the *event.Error of its read. Any other error fails the whole
// read.
func (g *getMany) add(r *kv.Reader, k keyPlace) (err error) {
	g.entry, err = r.AppendEntry(g.entry[:0], k.bucket, k.key)
	if err == nil {
		g.response = wire.AppendFoundEntry(g.response, g.entry)
		return nil
	}
	var own *event.Error
	if !errors.As(err, &own) {
		return err
	}
	g.entry = errorwire.Append(g.entry[:0], own)
	g.response = wire.AppendFoundError(g.response, g.entry)
	return nil
}
