// Package inspectapi has the handlers for the service Inspect.
package inspectapi
