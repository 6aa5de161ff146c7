// Package gateway serves web applications on a cluster. docs/web/gateway.md is the user's manual.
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
// # Folders
//
// The packages under internal/ have one job each. Only accounts calls the cluster.
//
//	sitedef      loads and checks a site's folder
//	templates    parses pages
//	static       serves static files
//	openapi      describes the routes
//	cors         checks origins
//	ratelimit    limits the requests of an address
//	receive      reads the fields and files of a request
//	spool        holds uploaded files
//	eventdata    converts fields to the data of an event
//	reasons      words the errors of fields for visitors
//	problems     maps errors to statuses
//	accounts     stores passwords and sessions
//	ws           speaks WebSocket
//	tunnelwire   encodes the messages of tunnels
//	headers      reads and names HTTP headers
//	limits       has the sizes and timeouts of a request
//
// This package carries out the routes. That code uses [User], [Entry], [Happened] and [ShownRun], so it cannot
// be in a package below. The values and functions of pages are here because template errors name their Go types.
//
// A request takes these steps:
//
//	limits, origin, rate   handler.go, prefix.go, form_method.go
//	guard                  guard.go, account*.go
//	event or request       send.go, idempotency.go, upload.go
//	answer                 answer*.go, form_refused.go
//	page                   page*.go, live.go
//	data under with        read*.go
//	download               blob.go, tunnel_download.go
//	open connection        connection.go, socket*.go, tunnel*.go
//
// A webhook's route has neither guard nor fields. It checks a signature, and stores the body unchanged (webhook*.go).
//
// # Names that clients choose
//
// A client can only fill in the placeholders of the key, stream, run and blob names in site.yaml. Its values
// cannot contain a slash, ".." or a control character, so they cannot reach other names. GET and HEAD
// only read, because any site can make a browser send them. A WebSocket or a tunnel begins with a GET, so
// its origin is checked like the origin of a POST.
package gateway
