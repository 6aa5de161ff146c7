package wire_test

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
)

func FuzzCutPiece(f *testing.F) {
	offer, _ := proto.Marshal(&edriv1.OfferFilesRequest{Key: "key", Id: 7, Data: []byte("abc"), Wait: 1})
	f.Add(offer)
	f.Add(bytes.Repeat(offer, 2))
	f.Add(offer[:9])
	f.Fuzz(func(t *testing.T, b []byte) {
		var want, got edriv1.OfferFilesRequest
		var response edriv1.ReadFileResponse
		others, piece, data, err := wire.CutPiece(b)
		if proto.Unmarshal(b, &want) != nil {
			return
		}
		if err != nil || proto.Unmarshal(others, &got) != nil || proto.Unmarshal(piece, &response) != nil || len(got.Data) > 0 {
			t.Fatalf("got %x, %x, %v", others, piece, err)
		}
		if got.Data = response.Data; !proto.Equal(&got, &want) || !bytes.Equal(data, want.Data) {
			t.Errorf("got %v and the data %x, want %v", &got, data, &want)
		}
	})
}
