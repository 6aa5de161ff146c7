// Package accessapi has the handlers for the services Access and People.
package accessapi
