package client

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// slowHolder answers the reads of a file as a node does whose holder cannot deliver a large piece in time.
type slowHolder struct {
	content []byte
	others  http.RoundTripper
}

func (h slowHolder) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path != string(filesRead) {
		return h.others.RoundTrip(r)
	}
	var request edriv1.ReadFileRequest
	var response edriv1.ReadFileResponse
	body, err := io.ReadAll(r.Body)
	if err := errors.Join(err, r.Body.Close(), proto.Unmarshal(body, &request)); err != nil {
		return nil, err
	}
	if request.Length <= slowPieceBytes {
		response.Data = h.content[request.Offset:][:request.Length]
	}
	body, err = proto.Marshal(&response)
	header := http.Header{"Content-Type": {r.Header.Get("Content-Type")}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(bytes.NewReader(body))}, err
}

func TestAFileArrivesOverANetworkThatIsTooSlowForLargePieces(t *testing.T) {
	t.Parallel()
	holder := slowHolder{make([]byte, 2*pieceBytes+7), transport.NewHTTPClient(nil).Transport}
	_, _ = rand.NewChaCha8([32]byte{}).Read(holder.content)
	c := newFakeCluster(t, 1).client(t, Config{HTTPClient: &http.Client{Transport: holder}})
	file := c.OpenFile(t.Context(), "sub", "key", "", int64(len(holder.content)))
	defer file.Close()
	if got, err := io.ReadAll(file); err != nil || !bytes.Equal(got, holder.content) {
		t.Errorf("got %d bytes, %v; want the file's %d", len(got), err, len(holder.content))
	}
}

func TestEachReadOfAFileReportsProgress(t *testing.T) {
	t.Parallel()
	const size = 100
	reported := false
	ctx := foreign.WithProgress(t.Context(), func() { reported = true })
	file := new(Client).OpenFile(ctx, "sub", "key", "", size).(*fileReader)
	defer file.Close()
	file.data = make([]byte, size) // the piece has arrived
	for n := range size {
		reported = false
		if _, err := file.Read(make([]byte, 1)); err != nil || !reported {
			t.Fatalf("read %d: got %v, or no progress", n, err)
		}
	}
}
