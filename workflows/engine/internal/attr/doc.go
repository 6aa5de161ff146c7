// Package attr converts, compares and encodes the values of search attributes.
//
// AppendOrdered encodes a value so that keys sort as their values do. That encoding is part of stored keys.
package attr
