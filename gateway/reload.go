package gateway

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"
)

// lookInterval is how often a folder is looked at.
const lookInterval = 250 * time.Millisecond

// Follow serves each new version of the site until ctx ends, and creates its buckets. While files have
// mistakes, these are logged, and the last good version stays in service.
func (h *Handler) Follow(ctx context.Context) {
	ticker := time.NewTicker(lookInterval)
	defer ticker.Stop()
	served := "" // by its stamps: the files may have changed since Open
	last := ""
	var loaded fs.FileInfo // a deploy may replace the folder with a copy that has the same stamps
	d := &development{}
	defer d.end()
	h.serving.Load().createBuckets(ctx)
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		// Files that change just now are left alone until they stay as they are.
		now := stampsOf(h.dir)
		folder, _ := os.Stat(h.dir) // the stamps have the error
		if now == last && (now != served || folder != nil && !os.SameFile(folder, loaded)) {
			served = now
			loaded = folder
			h.reload(ctx, d)
		}
		last = now
	}
}

func (h *Handler) reload(ctx context.Context, d *development) {
	site, err := Load(h.dir)
	if h.develops {
		h.develop(ctx, d, site, err)
		return
	}
	if err != nil {
		h.logger.Error("the site has mistakes, and its last good version stays in service", "error", err)
		return
	}
	if site.Version() != h.Site().Version() || !h.Site().isIn(h.dir) { // large static files are read from the folder
		h.serve(site)
		h.logger.Info("a new version of the site is served", "site", site.Name(), "version", site.Version()[:12])
		h.serving.Load().createBuckets(ctx)
	}
}

// isIn reports whether dir still leads to the folder from which the site was loaded.
func (s *Site) isIn(dir string) bool {
	opened, err := s.root.Stat(".")
	if err != nil {
		return false
	}
	current, err := os.Stat(dir)
	return err == nil && os.SameFile(opened, current)
}

// stampsOf returns a text that changes with the files of a folder.
func stampsOf(dir string) string {
	var stamps strings.Builder
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			fmt.Fprintln(&stamps, name, err)
			return nil
		}
		if info, err := os.Stat(dir + "/" + name); err == nil && !d.IsDir() {
			fmt.Fprintln(&stamps, name, info.Size(), info.ModTime().UnixNano(), changeTime(info))
		}
		return nil
	})
	return stamps.String()
}
