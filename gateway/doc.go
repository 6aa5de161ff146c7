// Package gateway serves web applications on a cluster. docs/gateway.md is the user's manual.
//
// A site is a folder that maps HTTP requests to events, requests and pages:
//
//	site.yaml    routes, the guard, allowed origins, buckets, folders of static files
//	types.yaml   event types, in the format of 'edri types apply'
//	pages/       templates for html/template
//	static/      files that are served unchanged
//
// [Load] checks the whole folder and reports every mistake with its file and line. A [Handler] serves a
// site. It has caches and the files of open requests, but no other state, so any number of gateways can serve one site.
//
// A request takes these steps:
//
//	limits, origin, rate   handler.go, origin.go, rate.go, prefix.go, method.go
//	guard                  guard.go, cookie.go, account*.go
//	fields                 body.go, query.go, params.go, data.go, convert.go
//	event or request       send.go, once.go, trace.go, buckets.go
//	answer                 reply.go, answer.go, later.go, message.go
//	errors                 problem.go, errorpage.go, refused.go, reason.go
//	page                   cache.go, page.go, functions*.go, number.go, live.go
//	data under with        read.go, list.go, paging.go, json.go
//
// Some routes then keep the connection (guarded.go), or take files:
//
//	socket                 socket*.go, internal/ws
//	tunnel                 tunnel*.go, tunnel.js
//	max_body               upload*.go, internal/spool
//
// A webhook's route has neither guard nor fields. It checks a signature, and stores the body unchanged (webhook*.go).
//
// # Data
//
// The fields of the path, the query and the body become the data of an event. The type's schema converts
// them, and package schema/check validates the result. So a client gets all errors at once, before the
// gateway sends anything to the cluster.
//
// # Names that clients choose
//
// A client can only fill in the placeholders of the key, stream and run names in site.yaml. Its values
// cannot contain a slash, ".." or a control character, so they cannot reach other names. GET and HEAD
// only read, because any site can make a browser send them. A WebSocket or a tunnel begins with a GET, so
// its origin is checked like the origin of a POST.
package gateway
