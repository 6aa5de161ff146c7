package host_test

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

type slowToDefine struct{ *workflowstest.Cluster }

func (c slowToDefine) Define(ctx context.Context, d workflows.Definition) error {
	time.Sleep(10 * time.Second)
	return c.Cluster.Define(ctx, d)
}

func TestARunCanBeStartedRightAfterTheHello(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		near, far := net.Pipe()
		h.conns.Go(func() { _ = h.host.Serve(t.Context(), far, slowToDefine{h.Cluster}) })
		began := time.Now()
		newSDK(t, near, script{code: returnsAtOnce}).greet().next("hello")
		equal(t, time.Since(began), 10*time.Second)
		h.start("r", "1")
		equal(t, h.outcome("r").Err == nil, true)
	})
}

type withEpoch struct{ *workflowstest.Cluster }

func (withEpoch) Epoch(context.Context) (event.Epoch, error) { return event.Epoch{7}, nil }

func TestTheHelloNamesTheEpoch(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		near, far := net.Pipe()
		h.conns.Go(func() { _ = h.host.Serve(t.Context(), far, withEpoch{h.Cluster}) })
		hello := newSDK(t, near, script{}).greet().next("hello")
		equal(t, strings.Contains(hello.line, `"epoch":"`+event.Epoch{7}.String()+`"`), true)
	})
}
