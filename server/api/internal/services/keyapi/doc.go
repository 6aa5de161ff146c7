// Package keyapi has the handlers for the service Keys.
package keyapi
