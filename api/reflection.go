package api

import (
	"net/http"
	"slices"

	"connectrpc.com/connect"
	"connectrpc.com/grpcreflect"
)

const (
	// reflectionPrefix begins the paths of both versions of gRPC reflection.
	reflectionPrefix = "/grpc.reflection."
	// maxReflectionBytes bounds a request, which names one file or symbol.
	maxReflectionBytes = 4 << 10
)

// mountReflection serves the schema to tools such as grpcurl. It is public, so any role will do.
func (s *service) mountReflection(mux *http.ServeMux) {
	var services []string
	for _, p := range procedures {
		services = append(services, p.service())
	}
	slices.Sort(services)
	reflector := grpcreflect.NewStaticReflector(slices.Compact(services)...)
	mount := func(pattern string, next http.Handler) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			defer s.stopReadingWithNode(r.Context())() // tools keep the stream open
			next.ServeHTTP(w, r)
		})
	}
	mount(grpcreflect.NewHandlerV1(reflector, connect.WithReadMaxBytes(maxReflectionBytes)))
	mount(grpcreflect.NewHandlerV1Alpha(reflector, connect.WithReadMaxBytes(maxReflectionBytes)))
}
