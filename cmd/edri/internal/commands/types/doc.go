// Package types implements `edri types`, which registers event types and their schemas.
package types
