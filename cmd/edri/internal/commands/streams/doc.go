// Package streams implements `edri streams`, which lists, shows and purges streams.
package streams
