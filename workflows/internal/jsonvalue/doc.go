// Package jsonvalue decodes the JSON values of a run, and explains why one does not fit its Go type.
//
// Histories record these explanations.
package jsonvalue
