package wire_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
)

func TestAFrameIsDecodedOnceAndNeverGivesAnEarlierMessage(t *testing.T) {
	var frame wire.Frame[edriv1.DeleteBlobRequest]
	receive := func(id string) {
		b, err := proto.Marshal(&edriv1.DeleteBlobRequest{Id: id})
		if err == nil {
			err = wire.Binary{}.Unmarshal(b, &frame)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	receive("first")
	checked, _ := frame.Generated()
	if handled, err := frame.Message(); err != nil || proto.Message(handled) != checked {
		t.Errorf("the handler got %p and %v, but the check got %p", handled, err, checked)
	}
	if _, err := frame.Generated(); err != nil {
		t.Fatal(err)
	}
	receive("second")
	if m, err := frame.Message(); m.GetId() != "second" {
		t.Errorf("got %v and %v, want the second message", m, err)
	}
}
