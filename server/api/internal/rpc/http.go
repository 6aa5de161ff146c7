package rpc

import (
	"encoding/json"
	"net/http"
)

// Unbuffered asks nginx to pass a stream on at once. By default it waits until a buffer is full.
func Unbuffered(h http.Header) { h.Set("X-Accel-Buffering", "no") }

// WriteJSON answers the request of a plain HTTP route.
func WriteJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // a caller who is gone needs no answer
}
