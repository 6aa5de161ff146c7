// Command conformer is the conformance suite's program in Go. ../README.md specifies its steps and
// workflows.
//
//	go build -o bin/conformer ./sdk/conformance/conformer
//	edri workflow conform -- bin/conformer
package main
