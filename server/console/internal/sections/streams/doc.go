// Package streams is the console's section for streams and their purges.
package streams
