//go:build !unix

package api

import "syscall"

const canProbe = false

func probe(syscall.RawConn) (gone, room bool) { return false, false }

func stirring(*[pollBatch]int32, int) (stirs [pollBatch]bool) { return stirs }
