package backup

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

// ownerWarning returns a warning if root is about to restore into a folder of another user, or below one. Otherwise it returns "".
func ownerWarning(dataDir string) string {
	dir, err := filepath.Abs(dataDir)
	if err != nil || os.Geteuid() != 0 {
		return ""
	}
	info, err := os.Stat(dir)
	for err != nil && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		info, err = os.Stat(dir)
	}
	if err != nil {
		return ""
	}
	stat := info.Sys().(*syscall.Stat_t)
	if stat.Uid == 0 {
		return ""
	}
	owner := strconv.FormatUint(uint64(stat.Uid), 10)
	if known, err := user.LookupId(owner); err == nil {
		owner = known.Username
	}
	// With the slash, chown follows a link to the folder.
	return fmt.Sprintf("warning: %s belongs to the user %s, but the restored files belong to root.\n"+
		"A node that runs as %[2]s will not be able to read them. Before you start it, run:\n  chown -R %[2]s:%[3]d %[4]s\n",
		explain.Printable(dir), owner, stat.Gid, shell.Word(filepath.Clean(dataDir)+"/"))
}
