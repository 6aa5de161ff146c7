package requestapi

import (
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/filerelay"
)

// relayingLeader has the methods of a Node that the relay of files needs.
type relayingLeader struct{ backend.Node }

func (relayingLeader) Leader() (id, url string) { return "a", "" }

func (relayingLeader) ServerID() string { return "a" }

func TestALostUploadFailsAtOnceUntilItIsSentAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const dropped, unknown = "key of a dropped file", "key of an unknown file"
		s := &backend.Service{Config: backend.Config{Node: relayingLeader{}, Lifetime: t.Context()}}
		offer := func() {
			encoded, _ := proto.Marshal(&edriv1.OfferFilesRequest{Key: dropped})
			if _, err := offerFiles(t.Context(), s, &wire.Frame[edriv1.OfferFilesRequest]{Bytes: encoded}); err != nil {
				t.Fatal(err)
			}
		}
		read := func(key string, wantLost bool, wantWait time.Duration) {
			t.Helper()
			began := time.Now()
			_, err := readFile(t.Context(), s, &edriv1.ReadFileRequest{Key: key, Length: 1})
			if waited := time.Since(began); (event.CodeOf(err) == event.CodeNotFound) != wantLost || waited != wantWait {
				t.Errorf("%s: got %v after %v, want lost %t after %v", key, err, waited, wantLost, wantWait)
			}
		}
		offer()
		time.Sleep(time.Minute)
		read(dropped, true, filerelay.LostFileWait)
		read(unknown, false, maxFileWait)
		time.Sleep(time.Minute)
		read(unknown, true, filerelay.LostFileWait)
		offer()
		read(dropped, false, maxFileWait)
	})
}
