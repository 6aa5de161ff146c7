package manual_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/outside"
	"github.com/edri-io/edri/integration/workload"
	"github.com/edri-io/edri/internal/base/slow"
)

const archivePage = "../docs/operate/backup/archive.md"

// The chapters build on each other, so one cluster gets them all.
func TestRehearsalsOfTheArchivePageRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters, err := guide.Read(archivePage)
	harness.Must(t, err)
	runArchiveChapters(t, chapters)
}

func TestCommandsOfTheEncryptionPageRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters, err := guide.Read("../docs/operate/security/encryption.md")
	harness.Must(t, err)
	runArchiveChapters(t, chapters)
}

func runArchiveChapters(t *testing.T, chapters []guide.Chapter) {
	folder := t.TempDir()
	page := guide.Chapter{Blocks: []guide.Block{{Language: "sh", Lines: []string{"archived"}}}}
	for _, chapter := range chapters {
		for _, b := range chapter.Blocks {
			for i, line := range b.Lines {
				b.Lines[i] = strings.ReplaceAll(line, "/mnt/backup/edri", folder)
			}
			if b.Language != "yaml" {
				page.Blocks = append(page.Blocks, b)
			}
		}
	}
	runChapterWith(t, strings.ReplaceAll(productionConfig(t), "/mnt/backup/edri", folder)+"archive-lag: 200ms\n", page)
}

// The nodes have the page's settings for a bucket. The server refuses their key for a while, and no node restarts.
func TestABucketWhoseKeyChangesUnderLoadIsRestoredWhole(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	server, dir := outside.S3(t), t.TempDir()
	settings := strings.NewReplacer("https://s3.example.org", server.URL, "s3://backups", "s3://"+server.Bucket).
		Replace(harness.ChapterOf(t, archivePage, "Use a bucket").Files()["/etc/edri/edri.yaml"])
	place := "s3://" + server.Bucket + "/edri?endpoint=" + server.URL
	if !strings.Contains(settings, "archive: "+place+"\n") {
		t.Fatalf("the settings do not name the test's server:\n%s", settings)
	}
	config, secret := filepath.Join(dir, "edri.yaml"), filepath.Join(dir, "bucket.key")
	harness.Must(t, os.WriteFile(config, []byte(settings), 0o600))
	harness.Must(t, os.WriteFile(secret, []byte(server.Secret()), 0o600))
	c := harness.Start(t, 3, "--config", config, "--secrets", dir, "--archive-lag", "200ms", "--segment-bytes", "128KiB")
	admin, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	defer admin.Close()
	ctx := harness.Within(t, 5*time.Minute)

	w, l := harness.StartLoadAtPace(t, c, 8, 20*time.Millisecond)
	harness.WaitLast(t, c, 500)
	harness.Must(t, workload.AwaitArchive(ctx, admin))
	server.ChangeKey(t)
	harness.WaitLast(t, c, harness.LastPosition(t, c)+300)
	if out := harness.Edri(t, strings.Join(c.URLs(), ","), nil, "archive", "status"); !strings.Contains(out.Stdout, "signature") {
		t.Errorf("the status does not tell of the refused key:\n%s%s", out.Stdout, out.Stderr)
	}
	harness.Must(t, os.WriteFile(secret, []byte(server.Secret()), 0o600))
	harness.Must(t, workload.AwaitArchive(ctx, admin))
	harness.StopLoad(t, w)
	harness.Must(t, workload.AwaitArchive(ctx, admin))
	if status, err := admin.Archive().Status(ctx, false); err != nil || len(status.Ranges) != 1 {
		t.Errorf("got %+v, %v; want no gap", status, err)
	}
	harness.Must(t, c.KillAll())

	restored := harness.Prepare(t, 1)
	harness.Must(t, restored.Restore(ctx, restored.Nodes()[0], "--archive", place, "--archive-secret", secret))
	harness.Must(t, restored.StartAll(ctx))
	harness.Must(t, restored.WaitReady(ctx))
	harness.CheckHistories(t, restored, l)
}
