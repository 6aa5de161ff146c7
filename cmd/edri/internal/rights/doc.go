// Package rights tells which rights decide the result of a read, for readers that go on from a position.
package rights
