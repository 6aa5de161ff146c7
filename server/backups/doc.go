// Package backups takes, verifies, inspects and restores backups and archives, for the command line.
//
// Only [Take] calls a running node. Package consensus/backup has the format of a backup, and internal/restorer
// replays an archive.
package backups
