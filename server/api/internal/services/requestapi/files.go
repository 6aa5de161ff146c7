package requestapi

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/filerelay"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

const (
	// maxFileWait is how long a holder waits for a reader, and a reader for a holder. Afterwards both call
	// again, and so find a new leader.
	maxFileWait = 5 * time.Second
	// pieceWait is how long a holder may take to deliver a piece.
	pieceWait = 10 * time.Second

	maxPieceBytes  = 1 << 20
	minFileKey     = 16
	maxFileKey     = 256
	maxDigestBytes = 64
)

type (
	offeredFrame = wire.Frame[edriv1.OfferFilesResponse]
	pieceFrame   = wire.Frame[edriv1.ReadFileResponse]
)

func registerFiles(t *rpc.Table) {
	rpc.UnaryAtLeader(t, rpcnames.FilesOfferProcedure, offerFiles, auth.On(core.Append, core.Streams, (*edriv1.OfferFilesRequest).GetStream).Unaudited(auth.DailyWork))
	rpc.UnaryAtLeader(t, rpcnames.FilesReadProcedure, rpc.Decoded(readFile), auth.On(core.Consume, core.Subscriptions, (*edriv1.ReadFileRequest).GetSubscription).Unaudited(auth.OnlyReads))
}

func offerFiles(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.OfferFilesRequest]) (*offeredFrame, error) {
	others, encoded, data, err := wire.CutPiece(f.Bytes)
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	request, err := (&wire.Frame[edriv1.OfferFilesRequest]{Bytes: others, Err: f.Err}).Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	s.Files.Deliver(request.Key, request.Id, filerelay.Piece{Encoded: encoded, Size: len(data)})
	meeting, err := meetForFiles(s, request.Key, filerelay.Holder)
	if err != nil {
		return nil, err
	}
	defer s.Files.Leave(meeting, filerelay.Holder)
	s.Files.Offers.Record(request.Key)
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	select {
	case w := <-meeting.Wishes:
		encoded, err := proto.Marshal(w)
		return &offeredFrame{Bytes: encoded}, err
	case <-time.After(fileWait(request.Wait)):
		return &offeredFrame{}, nil
	case <-ctx.Done():
		return nil, s.WhyEnded(ctx.Err())
	}
}

func readFile(ctx context.Context, s *backend.Service, request *edriv1.ReadFileRequest) (*pieceFrame, error) {
	if request.Offset < 0 || request.Length == 0 || request.Length > maxPieceBytes || len(request.Sha256) > maxDigestBytes {
		return nil, event.Errorf(event.CodeInvalid, "offset must be at least 0, length 1 to %d, and sha256 the digest from the request's data", maxPieceBytes)
	}
	meeting, err := meetForFiles(s, request.Key, filerelay.Reader)
	if err != nil {
		return nil, err
	}
	defer s.Files.Leave(meeting, filerelay.Reader)
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	id, piece := s.Files.Expect(meeting)
	defer s.Files.Forget(meeting, id)
	// The holder's next call must fit this node's limit for messages.
	wish := &edriv1.OfferFilesResponse{Id: id, Sha256: request.Sha256, Offset: request.Offset, Length: min(request.Length, uint32(s.MaxMessage()/2))}
	wait := fileWait(request.Wait)
	if s.Files.Offers.IsLost(request.Key) {
		wait = min(wait, filerelay.LostFileWait)
	}
	for wishes, timeout := meeting.Wishes, time.After(wait); ; {
		select {
		case wishes <- wish:
			wishes, timeout = nil, time.After(pieceWait)
		case p := <-piece:
			if p.Size == 0 || p.Size > int(wish.Length) {
				return nil, event.Errorf(event.CodeNotFound, "the holder of the files has no piece at offset %d of %s", request.Offset, request.Sha256)
			}
			return &pieceFrame{Bytes: p.Encoded}, nil
		case <-timeout:
			if s.Files.Offers.IsLost(request.Key) {
				return nil, event.Errorf(event.CodeNotFound, "no gateway has offered the file for %v; the client must send it again", filerelay.LostFileAfter)
			}
			return &pieceFrame{}, nil
		case <-ctx.Done():
			return nil, s.WhyEnded(ctx.Err())
		}
	}
}

func fileWait(asked int64) time.Duration {
	if asked <= 0 {
		return maxFileWait
	}
	return min(time.Duration(asked), maxFileWait)
}

// meetForFiles joins the meeting of a key, if this node leads. At any other node the two sides would miss each other.
func meetForFiles(s *backend.Service, key string, as filerelay.Side) (*filerelay.Meeting, error) {
	if len(key) < minFileKey || len(key) > maxFileKey {
		return nil, event.Errorf(event.CodeInvalid, "key has %d bytes: must have %d to %d", len(key), minFileKey, maxFileKey)
	}
	if id, url := s.Config.Node.Leader(); id != s.Config.Node.ServerID() {
		err := event.Errorf(event.CodeNotLeader, "only the leader passes files on")
		err.Leader = url
		return nil, err
	}
	return s.Files.Join(key, as)
}
