package api

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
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
		if err := answerLimit(3000).fit(list, false); err != nil || list.GetMore() {
			t.Errorf("%T fits, and got %v, more %v", list, err, list.GetMore())
		}
		if err := answerLimit(1000).fit(list, false); err != nil || !list.GetMore() || proto.Size(list) > 1000 || proto.Size(list) < 800 {
			t.Errorf("%T has %d bytes, more %v, %v; want a page of up to 1,000", list, proto.Size(list), list.GetMore(), err)
		}
		if err := answerLimit(50).fit(list, false); err == nil {
			t.Errorf("%T fits a limit below one item", list)
		}
	}
}
