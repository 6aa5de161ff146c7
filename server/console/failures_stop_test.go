package console_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/workflows"
)

// runningRepair is a transport that reports one bulk repair as under way. A real one ends too soon for a test.
type runningRepair struct {
	*http.Transport
	number uint64
}

func (t runningRepair) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.Transport.RoundTrip(r)
	if err != nil || response.StatusCode != http.StatusOK || r.URL.Path != rpcnames.RepairsListFailuresProcedure {
		return response, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	var list edriv1.ListFailuresResponse
	if err := proto.Unmarshal(body, &list); err != nil {
		return nil, err
	}
	for _, p := range list.Repairs {
		if p.Number == t.number {
			p.State, p.Total, p.Left = string(workflows.BulkRunning), 1000, 600
		}
	}
	body, err = proto.Marshal(&list)
	response.Body, response.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return response, err
}

// showRunningRepair starts a bulk repair of no runs. Later consoles of h.as see it as under way.
func (h *harness) showRunningRepair(workflow string) uint64 {
	number, err := h.client.StartBulkRepair(h.t.Context(), workflows.BulkRepair{Workflow: workflow, Group: "0000000000000000"}, "")
	h.must(err)
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	h.t.Cleanup(transport.CloseIdleConnections)
	h.toNode = &http.Client{Transport: runningRepair{transport, number}}
	return number
}

func TestARunningBulkRepairShowsItsProgressAndAStopButton(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.payWith(1, findPostcode)
	number := h.showRunningRepair("pay")
	oncall, reader := h.as("oncall"), h.as("reader")
	oncall.await("failures", "Retried 400 of 1000 runs so far")
	oncall.pressOn("failures", "repair.stop", fmt.Sprint("edri workflow stop-repair pay ", number))
	h.expect(oncall.do("repair.stop", "type", "pay", "number", fmt.Sprint(number+1)), http.StatusNotFound, "has no bulk repair")
	h.expect(reader.do("repair.stop", "type", "pay", "number", fmt.Sprint(number)), http.StatusForbidden)
}
