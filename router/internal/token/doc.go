// Package token encodes and decodes the token that identifies a delivery. It also has the errors for a token that can
// no longer settle its event.
package token
