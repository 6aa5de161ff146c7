// Package run has the records, commands, limits and errors of the runs of workflows.
//
// Workers, clients and nodes share them. Users know some of these types by their aliases in package workflows, so the
// comments of those types speak to users. Their helpers are functions, because an alias shows all methods.
//
// Package runwire encodes the messages for the network.
package run
