// Package pace keeps work in the background, such as reading all of the data for a
// backup, to a number of bytes a second, so that the disk and the processor stay
// free for work that somebody waits for.
package pace
