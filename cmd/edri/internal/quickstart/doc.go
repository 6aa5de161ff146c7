// Package quickstart delays the first garbage collection of a program that imports it.
//
// The initialization of edri's packages allocates enough for three collections, which took a quarter of a short command's
// processor time. This package has few imports, so Go initializes it before most others.
package quickstart
