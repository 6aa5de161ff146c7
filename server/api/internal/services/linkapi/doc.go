// Package linkapi has the handlers for the service Links.
package linkapi
