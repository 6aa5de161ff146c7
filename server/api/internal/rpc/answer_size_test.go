package rpc

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/wire"
)

func TestOversizedListsEndEarlyWithMore(t *testing.T) {
	name := strings.Repeat("x", 100)
	for _, list := range []interface {
		proto.Message
		GetMore() bool
	}{
		&edriv1.ListStreamsResponse{Streams: slices.Repeat([]*edriv1.Stream{{Name: name}}, 20)},
		&edriv1.ListSubscriptionsResponse{Subscriptions: slices.Repeat([]*edriv1.Subscription{{Name: name}}, 20)},
		&edriv1.ListTypesResponse{Types: slices.Repeat([]*edriv1.EventType{{Name: name}}, 20)},
	} {
		if err := AnswerLimit(3000).Fit(list, false); err != nil || list.GetMore() {
			t.Errorf("%T fits, and got %v, more %v", list, err, list.GetMore())
		}
		if err := AnswerLimit(1000).Fit(list, false); err != nil || !list.GetMore() || proto.Size(list) > 1000 || proto.Size(list) < 800 {
			t.Errorf("%T has %d bytes, more %v, %v; want a page of up to 1,000", list, proto.Size(list), list.GetMore(), err)
		}
		if err := AnswerLimit(50).Fit(list, false); err == nil {
			t.Errorf("%T fits a limit below one item", list)
		}
	}
}

func TestLargeDeliveriesGoInSeveralFrames(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var message, sent []byte
	for _, mib := range []int{5, 1, 1, 1, 1, 2, 5} {
		message = wire.AppendMessage(message, 1, make([]byte, mib<<20))
	}
	var sizes []int
	err := SendInParts(message, func(frame []byte) error {
		sent, sizes = append(sent, frame...), append(sizes, len(frame)>>20)
		return nil
	})
	if err != nil || !bytes.Equal(sent, message) || !slices.Equal(sizes, []int{5, 3, 3, 5}) {
		t.Errorf("got frames of %v MiB, %v", sizes, err)
	}
}
