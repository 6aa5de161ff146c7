// Package readrights lets a read name the permissions without which its result would be incomplete.
//
// A node normally omits the events that a reader may not see. If the read names a permission that the reader lacks,
// the node fails the read instead. The permissions travel in an HTTP header, because older nodes refuse unknown fields.
package readrights
