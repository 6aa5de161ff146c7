// Package show writes values, errors and addresses as the console's pages show them.
//
// It calls no cluster. All data stays text: escape.go makes hidden characters visible.
package show
