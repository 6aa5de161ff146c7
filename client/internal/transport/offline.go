package transport

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// noCluster is a fake transport for a program that only replays workflow histories to check its code
// (workflows.CheckEnv). It acts as an empty cluster that accepts every change and stores nothing. So the program
// reaches its Runner.Run as usual, without sending anything over the network.
type noCluster struct{}

// waiting lists the procedures whose responses depend on other programs. noCluster fails them with unavailable, so the
// client retries until the caller's context ends.
var waiting = map[string]bool{
	rpcnames.EventsCommitStreamProcedure: true, rpcnames.EventsTailProcedure: true,
	rpcnames.SubscriptionsDeliverProcedure: true, rpcnames.KeysWatchProcedure: true,
	rpcnames.RequestsCallProcedure: true, rpcnames.RequestsCallStreamProcedure: true, rpcnames.RequestsAttachProcedure: true,
	rpcnames.WorkflowsWaitProcedure: true, rpcnames.WorkflowsWaitManyProcedure: true,
	rpcnames.WorkflowsUpdateProcedure: true, rpcnames.WorkflowsQueryProcedure: true,
	rpcnames.FilesOfferProcedure: true, rpcnames.FilesReadProcedure: true,
	rpcnames.WorkflowsWorkProcedure: true, rpcnames.AdminBackupProcedure: true,
	rpcnames.TunnelsOpenProcedure: true, rpcnames.TunnelsConnectProcedure: true, rpcnames.TunnelsWriteProcedure: true,
}

// RoundTrip implements http.RoundTripper.
func (noCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		_ = r.Body.Close() // the request is discarded
	}
	var failed *event.Error
	switch procedure := r.URL.Path[max(0, strings.LastIndex(r.URL.Path, "/edri.")):]; {
	case waiting[procedure]:
		failed = event.Errorf(event.CodeUnavailable, "the program only replays histories")
	case path.Base(procedure) == "Get", procedure == rpcnames.KeysGetStreamProcedure:
		failed = event.Errorf(event.CodeNotFound, "the program only replays histories, so it sees an empty cluster")
	}
	contentType := r.Header.Get("Content-Type")
	response := &http.Response{StatusCode: http.StatusOK, Proto: "HTTP/2.0", ProtoMajor: 2, Request: r}
	var body []byte
	switch stream := strings.HasPrefix(contentType, "application/connect+"); {
	case stream: // send only Connect's end-of-stream message
		const last = 2
		end := []byte("{}")
		if failed != nil {
			end = fmt.Appendf(nil, `{"error":%s}`, connectError(failed))
		}
		body = append(binary.BigEndian.AppendUint32([]byte{last}, uint32(len(end))), end...)
	case failed != nil:
		response.StatusCode, contentType = http.StatusServiceUnavailable, "application/json"
		body = connectError(failed)
	}
	response.Header = http.Header{"Content-Type": {contentType}}
	response.Body, response.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return response, nil
}

// connectError encodes an error as a node would send it, in the JSON format of the Connect protocol.
func connectError(e *event.Error) []byte {
	detail := base64.RawStdEncoding.EncodeToString(errorwire.Append(nil, e))
	return fmt.Appendf(nil, `{"code":"unavailable","details":[{"type":"edri.v1.Error","value":%q}]}`, detail)
}

// Offline returns HTTP clients that answer as an empty cluster would, and use no network.
func Offline() Clients { return Clients{network: &http.Client{Transport: noCluster{}}} }
