// Package edri is the root of edri's module. It has no functions of its own: it is there so that
// one command adds the module and all that its packages need to your program:
//
//	go get github.com/edri-io/edri
//
// Then import the packages that your program needs:
//
//	client                   call a cluster: append and read events, make requests, start workflows
//	event                    events, positions and error codes: every other package uses them
//	managers                 handle events and answer requests
//	workflows                write workflows as Go functions, and run them
//	decider                  keep an aggregate as a stream of events (event sourcing)
//	schema                   name event types once, with the Go types of their data
//	traces                   record spans with OpenTelemetry
//	workflows/workflowstest  test workflows in memory, where a month passes at once
//	server/servertest        test a program with a real node
//
// The last three need more modules, which 'go mod tidy' adds once your code imports them.
//
// The example connects to the node of 'edri-server dev' and appends an event.
package edri

import (
	_ "github.com/edri-io/edri/client"
	_ "github.com/edri-io/edri/decider"
	_ "github.com/edri-io/edri/event"
	_ "github.com/edri-io/edri/managers"
	_ "github.com/edri-io/edri/schema"
	_ "github.com/edri-io/edri/workflows"
)
