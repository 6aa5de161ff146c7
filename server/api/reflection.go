package api

import (
	"net/http"
	"slices"

	"connectrpc.com/connect"
	"connectrpc.com/grpcreflect"

	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

// maxReflectionBytes bounds a request, which names one file or symbol.
const maxReflectionBytes = 4 << 10

// mountReflection serves the schema to tools such as grpcurl. It is public, so any role will do.
func mountReflection(s *backend.Service, mux *http.ServeMux) {
	var services []string
	for _, p := range procedures {
		services = append(services, p.Service())
	}
	slices.Sort(services)
	reflector := grpcreflect.NewStaticReflector(slices.Compact(services)...)
	mount := func(pattern string, next http.Handler) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			defer rpc.StopReadingWithNode(r.Context(), s)() // tools keep the stream open
			next.ServeHTTP(w, r)
		})
	}
	mount(grpcreflect.NewHandlerV1(reflector, connect.WithReadMaxBytes(maxReflectionBytes)))
	mount(grpcreflect.NewHandlerV1Alpha(reflector, connect.WithReadMaxBytes(maxReflectionBytes)))
}
