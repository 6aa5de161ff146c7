// Package eventapi has the handlers for the services Events, Commits and Types.
package eventapi
