// Package hostapi has the handlers for the WebSocket of workers in other languages.
package hostapi
