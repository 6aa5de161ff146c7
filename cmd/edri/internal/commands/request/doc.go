// Package request implements `edri request`, which sends requests and waits for responses.
package request
