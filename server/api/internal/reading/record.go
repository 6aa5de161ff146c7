package reading

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	origins "github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// RecordAt reads one record, which shares nothing with the journal.
func RecordAt(ctx context.Context, s *backend.Service, p event.Position, fresh backend.Freshness) (log.Record, error) {
	if p == 0 {
		return log.Record{}, event.Errorf(event.CodeInvalid, "position 0: positions begin at 1")
	}
	if err := s.Await(ctx, fresh); err != nil {
		return log.Record{}, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	r, err := v.Journal().Get(p)
	if err == nil && auth.CallerOf(ctx).EventRights().Hides(&r) {
		return log.Record{}, event.Errorf(event.CodeNotFound, "position %d has no event that you may read", p)
	}
	return r, err
}

// RecordedMessage returns the event at a position, nil where it is compacted.
func RecordedMessage(v *core.View, p event.Position) (*edriv1.RecordedEvent, error) {
	r, err := v.Journal().Get(p)
	switch event.CodeOf(err) {
	case "":
	case event.CodeCompacted:
		return nil, nil
	default:
		return nil, err
	}
	m := new(edriv1.RecordedEvent)
	return m, proto.Unmarshal(EncodeRecord(&r), m)
}

// EncodeRecord returns a record as an encoded RecordedEvent.
func EncodeRecord(r *log.Record) []byte {
	traces := Traces(r)
	b := make([]byte, 0, len(r.Stream)+len(r.Event)+len(traces)+48)
	return wire.AppendRecorded(b, uint64(r.Position), uint64(r.Revision), r.Stream, r.Stamp, r.Event, traces)
}

// Traces returns the fields of a RecordedEvent that tell where it came from.
func Traces(r *log.Record) []byte {
	fields := wire.Traces(r.Actor, uint64(r.Cause))
	if r.Origin == "" {
		return fields
	}
	return wire.AppendOrigin(fields, origins.Text(r.Origin), origins.Route(r.Origin))
}
