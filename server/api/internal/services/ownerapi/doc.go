// Package ownerapi has the handlers for the service Owners.
package ownerapi
