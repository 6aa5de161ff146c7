package core_test

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router"
)

// A node of level 1 refuses in apply a state machine's events with long names. So do nodes
// of today until the level rises.
func TestStateMachinesAppendLongNamesFromLevelTwoOn(t *testing.T) {
	t.Parallel()
	table := timers.New()
	h := newHarnessOf(t, table, router.NewMachine(table))
	e := add("", "1").GetAppend().Event
	e.Attributes = map[string]*edriv1.CloudEvent_CloudEventAttributeValue{
		"subject":      {Attr: &edriv1.CloudEvent_CloudEventAttributeValue_CeString{CeString: strings.Repeat("s", event.MaxStreamBytes)}},
		event.AttrKind: {Attr: &edriv1.CloudEvent_CloudEventAttributeValue_CeString{CeString: event.KindRequest}},
	}
	request := alone(&edriv1.Op{Op: &edriv1.Op_SendRequest{SendRequest: &edriv1.SendRequest{Event: e, Timeout: 1e9}}})
	if got := h.one(request).Error; got.GetCode() != string(event.CodeInvalid) || !strings.HasSuffix(got.Message, "is longer than 255 bytes") {
		t.Errorf("at level 1: got %v", got)
	}
	h.rise()
	if got := h.one(request); got.Error != nil || got.Results[0].GetRequestSent().GetPosition() != 1 {
		t.Errorf("at level 2: got %v", got)
	}
}
