// Package requestapi has the handlers for the services Requests and Files.
package requestapi
