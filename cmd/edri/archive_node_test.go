package main

import (
	"os"

	"github.com/rogpeppe/go-internal/testscript"

	_ "github.com/edri-io/edri/internal/base/uncached"
)

// archivingNode runs another node, with an archive in a new folder, until the script ends. It sets EDRI_URL.
// The folder "bucket" is served as a bucket.
//
//	archivingnode FOLDER
func archivingNode(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: archivingnode FOLDER")
	}
	dir, folder := ts.MkAbs("archiving"), ts.MkAbs(args[0])
	ts.Check(os.Mkdir(dir, 0o700))
	ts.Check(os.Mkdir(folder, 0o700))
	settings := map[string]string{"archive": folder, "archive-lag": "100ms"}
	if args[0] == "bucket" {
		serveVersionedBucket(ts, settings)
	}
	url, stop, err := startNode(dir, settings)
	ts.Check(err)
	ts.Defer(stop)
	ts.Setenv("EDRI_URL", url)
}
