package api

import (
	"context"
	"net/http"
	"slices"
	"testing"

	"connectrpc.com/connect"
	"connectrpc.com/grpcreflect"

	"github.com/edri-io/edri/server/api/internal/backend"
)

func TestReflectionDescribesEveryServiceUntilTheNodeStops(t *testing.T) {
	t.Parallel()
	lifetime, stop := context.WithCancel(t.Context())
	defer stop()
	f := serve(t, Config{Lifetime: lifetime})
	url := listen(t, Identify(&granted{}, nil, f.service.handler()))
	reflection := grpcreflect.NewClient(backend.NewLeaderClient(f.node), url, connect.WithGRPC())

	refused := reflection.NewStream(testContext(t), grpcreflect.WithRequestHeaders(http.Header{"Authorization": {"Bearer wrong"}}))
	defer refused.Close()
	if _, err := refused.ListServices(); connect.CodeOf(err) != connect.CodeUnauthenticated {
		t.Errorf("with a wrong token: %v", err)
	}

	stream := reflection.NewStream(t.Context()) // without a deadline, which would end it too
	defer stream.Close()
	services, err := stream.ListServices()
	if err != nil || !slices.Contains(services, "edri.v1.Keys") {
		t.Fatalf("got %v, %v", services, err)
	}
	for _, name := range services {
		if files, err := stream.FileContainingSymbol(name); err != nil || len(files) == 0 {
			t.Errorf("%s: got %d files, %v", name, len(files), err)
		}
	}
	stop()
	eventually(t, "the stream ends", func() bool {
		_, err := stream.ListServices()
		return err != nil
	})
}
