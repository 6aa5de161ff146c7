// Package plural writes a number with its noun, for messages.
package plural
