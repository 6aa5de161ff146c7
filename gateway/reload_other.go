//go:build !linux && !darwin

package gateway

import "io/fs"

// changeTime is unknown on this system, so only a file's size and modification time show a change.
func changeTime(fs.FileInfo) int64 { return 0 }
