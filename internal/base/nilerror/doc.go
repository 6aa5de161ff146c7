// Package nilerror finds errors whose methods panic, as those of a nil pointer do.
//
// A function that returns a nil *T as its error returns an error that is not nil. Code that takes errors from
// users' functions checks them first, since the panic would come later, and end the process.
package nilerror
