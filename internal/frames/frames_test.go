package frames

import (
	"bytes"
	"context"
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema"
)

// The tests of whole tunnels are in router/tunnels, where the ends meet their relay.

func encoded(t testing.TB, m proto.Message) []byte {
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// samePackets fails unless the packets of a message, encoded again, mean the same to the generated code.
func samePackets(t testing.TB, message []byte) error {
	var again []byte
	if err := EachPacket(message, func(p *Packet) error { again = p.Append(again); return nil }); err != nil {
		return err
	}
	var got, want edriv1.TunnelPackets
	lenient := proto.UnmarshalOptions{DiscardUnknown: true}
	if lenient.Unmarshal(message, &want) != nil {
		return nil // a text that is not UTF-8
	}
	for _, p := range want.Packets {
		if s := p.GetState(); s.GetError() != nil {
			s.Error = nil // package event tests its codec
		}
	}
	err := lenient.Unmarshal(again, &got)
	for _, p := range got.Packets {
		if s := p.GetState(); s != nil {
			s.Error = nil
		}
	}
	if err != nil || !proto.Equal(&got, &want) {
		t.Errorf("the packets are %v, %v, want %v", &got, err, &want)
	}
	return nil
}

func FuzzPackets(f *testing.F) {
	seed := encoded(f, &edriv1.TunnelPackets{Packets: []*edriv1.TunnelPacket{
		{Channel: 1, Packet: &edriv1.TunnelPacket_Join{Join: &edriv1.TunnelJoin{Tunnel: 7, Handler: true, Ticket: []byte("t"), Serial: 2}}},
		{Channel: 1, Round: 3, Packet: &edriv1.TunnelPacket_Frame{Frame: &edriv1.TunnelFrame{Number: 1, Kind: edriv1.TunnelFrame_JSON, Data: []byte("1")}}},
		{Channel: 1, Packet: &edriv1.TunnelPacket_Ack{Ack: &edriv1.TunnelAck{Have: 1, Taken: 2, Window: 3, Resume: true, Forgotten: 4, Closed: true, Restarts: true}}},
		{Channel: 1, Packet: &edriv1.TunnelPacket_State{State: &edriv1.TunnelState{Resume: true, Lost: 1, Ended: true, Last: 2, Problem: "{}"}}},
		{Channel: 1, Packet: &edriv1.TunnelPacket_Leave{Leave: &edriv1.TunnelLeave{Revoked: true}}},
	}})
	if err := samePackets(f, seed); err != nil {
		f.Fatal(err)
	}
	f.Add(seed, false)
	f.Add(seed, true)
	f.Fuzz(func(t *testing.T, message []byte, kept bool) {
		if err := samePackets(t, message); err != nil && event.CodeOf(err) != event.CodeInvalid {
			t.Errorf("the error is %v", err)
		}
		// No packets bring an end down.
		line := NewLine()
		e := line.Attach(t.Context(), Config{Kept: kept, Commit: func(context.Context, []byte, Effects) error { return nil }})
		defer e.Detach()
		_ = e.Send(Frame{Data: []byte("a")})
		_ = line.Accept(message)
		if err := samePackets(t, line.Take(nil)); err != nil {
			t.Errorf("the end's own packets: %v", err)
		}
	})
}

func FuzzWrite(f *testing.F) {
	seed := &edriv1.WriteTunnel{
		Tunnel: 1, Handler: true, Ticket: []byte("t"), Batch: 2, Mark: &edriv1.TunnelMark{Read: 3, Frames: 4, Bytes: 5},
		Frames: []*edriv1.TunnelFrame{{Number: 6, Kind: edriv1.TunnelFrame_TEXT, Data: []byte("a")}, {Number: 7, Kind: edriv1.TunnelFrame_CLOSE}},
		End:    edriv1.WriteTunnel_ABORT, Reason: "r", Delay: 8, KeyHash: []byte("k"),
	}
	if w, err := DecodeWrite(encoded(f, seed)); err != nil || w.Verb != Abort || w.Frames[1].Kind != KindClose || string(w.Encode()) != string(encoded(f, seed)) {
		f.Fatalf("the generated message decodes to %+v, %v", w, err)
	}
	f.Add(encoded(f, seed))
	f.Fuzz(func(t *testing.T, b []byte) {
		w, err := DecodeWrite(b)
		if err != nil {
			return
		}
		if again, err := DecodeWrite(w.Encode()); err != nil || string(again.Encode()) != string(w.Encode()) {
			t.Errorf("%+v decodes to %+v, %v", w, again, err)
		}
	})
}

func survives[T any](t *testing.T, value T, kind schema.MessageKind) {
	t.Helper()
	f, err := Encode(value)
	if err != nil || f.Kind != kind || FrameOf(f.ContentType(), f.Data).Kind != kind {
		t.Fatalf("%v is the frame %+v, %v", value, f, err)
	}
	if got, err := Decode[T](f); err != nil || !reflect.DeepEqual(got, value) {
		t.Errorf("%v comes back as %v, %v", value, got, err)
	}
}

func TestValuesAsMessages(t *testing.T) {
	survives(t, []byte{0xff}, schema.MessageBytes)
	survives(t, `"quoted"`, schema.MessageText)
	survives(t, schema.File{Name: "a"}, schema.MessageJSON)
	survives(t, schema.Message{Kind: schema.MessageText, Data: []byte("a")}, schema.MessageText)
	if got, err := Decode[schema.File](Frame{Kind: schema.MessageText, Data: []byte(`{"size":1}`)}); got.Size != 1 || err != nil {
		t.Errorf("JSON in a text decodes to %+v, %v", got, err)
	}
	if _, err := Encode("\xff"); event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("a text that is not UTF-8: %v", err)
	}
}

func TestWindowsShareABudget(t *testing.T) {
	windows := make([]window, 1000)
	granted := func(busy bool) (large int) {
		for i := range windows {
			if windows[i].adjust(busy); windows[i].bytes() == MaxWindow {
				large++
			}
		}
		return large
	}
	if idle, busy := granted(false), granted(true); idle != maxLargeWindows/2 || busy != maxLargeWindows {
		t.Errorf("%d idle and %d busy receivers have a large window", idle, busy)
	}
	for i := range windows {
		windows[i].shrink()
	}
}

func TestOnlyTheSameInputResumes(t *testing.T) {
	const size = 2*chunkBytes + 5
	input := bytes.NewReader(make([]byte, size))
	for written, want := range map[Direction]bool{
		{}:                                           true,
		{Frames: 2, Bytes: 2 * chunkBytes}:           true,
		{Frames: 3, Bytes: size}:                     true,
		{Frames: 4, Bytes: size, Closed: true}:       true,
		{Frames: 1, Bytes: 5}:                        false, // from a pipe
		{Frames: 3, Bytes: 3 * chunkBytes}:           false, // of a longer file
		{Frames: 1, Closed: true}:                    false,
		{Frames: 2, Bytes: chunkBytes, Closed: true}: false,
	} {
		if err := CheckResume(input, written); (err == nil) != want {
			t.Errorf("after %+v: %v", written, err)
		}
	}
}
