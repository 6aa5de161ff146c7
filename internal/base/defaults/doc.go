// Package defaults checks that the releases of a program, its SDK and its nodes fit together.
//
// The option defaults names the oldest release whose behavior a program or a site needs, like the go line of a module.
// It selects no behavior. An SDK also needs nodes that apply the rules on which it relies.
package defaults
