package keyapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/managers/kv"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

type watchFrame = wire.Frame[edriv1.WatchKeysRequest]

// Bounds of one List and History.
const (
	defaultKeys = 1000
	maxHistory  = kv.MaxHistory
)

func registerKeys(t *rpc.Table) {
	rpc.Unary(t, rpcnames.KeysPutProcedure, rpc.OneOp[edriv1.PutKey](ops.PutKey, (*edriv1.OpResult).GetKeyChanged), auth.ByCommit.Unaudited(auth.DailyWork))
	rpc.Unary(t, rpcnames.KeysDeleteProcedure, rpc.OneOp[edriv1.DeleteKey](ops.DeleteKey, (*edriv1.OpResult).GetKeyChanged), auth.ByCommit.Unaudited(auth.DailyWork))
	rpc.Unary(t, rpcnames.KeysTransactProcedure, rpc.OneOp[edriv1.KeyTransaction](ops.KeyTransaction, (*edriv1.OpResult).GetKeyTransactionDone), auth.ByCommit.Unaudited(auth.DailyWork))
	rpc.Unary(t, rpcnames.KeysGetProcedure, getKey,
		auth.On(core.Read, core.Keys, func(r *edriv1.GetKeyRequest) string {
			return r.Bucket + "/" + r.Key
		}).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.KeysListProcedure, rpc.Decoded(listKeys),
		auth.On(core.Read, core.Keys, func(r *edriv1.ListKeysRequest) string {
			return r.Bucket + "/" + r.Prefix + "*"
		}).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.KeysHistoryProcedure, rpc.Decoded(keyHistory),
		auth.On(core.Read, core.Keys, func(r *edriv1.KeyHistoryRequest) string {
			return r.Bucket + "/" + r.Key
		}).Unaudited(auth.OnlyReads))
}

func checkKeyOf(bucket, key string) error {
	if err := kv.CheckBucketName(bucket); err != nil {
		return err
	}
	return kv.CheckKey(key)
}

func getKey(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.GetKeyRequest]) (*edriv1.KeyEntry, error) {
	request, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	if err := checkKeyOf(request.Bucket, request.Key); err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, request.Consistency, request.MinPosition); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	var e kv.Entry
	switch last := v.Journal().Last(); {
	case request.At == 0:
		e, err = kv.Get(v, request.Bucket, request.Key)
	case event.Position(request.At) > last:
		return nil, event.Errorf(event.CodeInvalid, "at %d: the last position is %d", request.At, last)
	default:
		e, err = kv.GetAt(v, request.Bucket, request.Key, event.Position(request.At))
	}
	if err != nil {
		return nil, err
	}
	return entryMessage(&e), nil
}

func listKeys(ctx context.Context, s *backend.Service, request *edriv1.ListKeysRequest) (*edriv1.ListKeysResponse, error) {
	limit, err := lists.Limit("keys", request.Limit, defaultKeys, lists.MaxListed)
	if err != nil {
		return nil, err
	}
	w := kv.Watched{Bucket: request.Bucket, Prefix: request.Prefix}
	if err := w.Check(); err != nil {
		return nil, err
	}
	if err := event.CheckText("after", request.After, kv.MaxKeyBytes); err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, request.Consistency, request.MinPosition); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	read := kv.List
	if request.Reverse {
		read = kv.ListReverse
	}
	list, more, err := read(v, request.Bucket, request.Prefix, request.After, limit, !request.KeysOnly)
	if err != nil {
		return nil, err
	}
	return &edriv1.ListKeysResponse{Keys: entryMessages(list), More: more, Position: uint64(v.Journal().Last()), Reverse: request.Reverse}, nil
}

func keyHistory(ctx context.Context, s *backend.Service, request *edriv1.KeyHistoryRequest) (*edriv1.KeyHistoryResponse, error) {
	limit, err := lists.Limit("entries", request.Limit, maxHistory, maxHistory)
	if err != nil {
		return nil, err
	}
	if err := checkKeyOf(request.Bucket, request.Key); err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, request.Consistency, request.MinPosition); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	list, more, cut, err := kv.History(v, request.Bucket, request.Key, event.Position(request.After), limit)
	if err != nil {
		return nil, err
	}
	return &edriv1.KeyHistoryResponse{Entries: entryMessages(list), More: more, Cut: cut}, nil
}

func entryMessages(list []kv.Entry) []*edriv1.KeyEntry {
	messages := make([]*edriv1.KeyEntry, len(list))
	for i := range list {
		messages[i] = entryMessage(&list[i])
	}
	return messages
}

func entryMessage(e *kv.Entry) *edriv1.KeyEntry {
	return &edriv1.KeyEntry{
		Key: e.Key, Value: e.Value, ContentType: e.ContentType,
		Revision: uint64(e.Revision), Created: uint64(e.Created), Stamp: e.Stamp, Expires: e.Expires,
		Kind: edriv1.KeyEntry_Kind(e.Kind),
	}
}
