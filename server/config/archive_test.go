package config

import (
	"log/slog"
	"regexp"
	"strings"
	"testing"
)

func TestMistakesInTheArchivesSettingsAreNamed(t *testing.T) {
	t.Parallel()
	const bucket = "s3://backup/edri?endpoint=http://127.0.0.1:1"
	for _, test := range []struct{ archive, secret, want string }{
		{"", "", ""},
		{"/data-archive", "", ""},
		{bucket, "bucket.key", ""},
		{bucket, "", "archive-secret is needed"},
		{bucket, "../key", "archive-secret "},
		{"", "bucket.key", "archive-secret is only for a bucket"},
		{"/data/archive", "", "archive is inside data-dir"},
		{"ftp://backup", "", "archive must be a folder or s3://"},
	} {
		cfg := Config{DataDir: "/data", Archive: test.archive, ArchiveSecret: test.secret}
		got := ""
		if p := cfg.checkArchive(); p != nil {
			got = p.setting + " " + p.err.Error()
		}
		if !strings.HasPrefix(got, test.want) || test.want == "" && got != "" {
			t.Errorf("archive %q, secret %q: got %q, want %q", test.archive, test.secret, got, test.want)
		}
	}
}

func TestANodeLogsItsEndpointAndWarnsOfAnotherInTheEnvironment(t *testing.T) {
	t.Setenv("AWS_ENDPOINT_URL_S3", "http://127.0.0.1:1")
	var log strings.Builder
	cfg := Config{Archive: "s3://backup"}
	cfg.LogArchiveEndpoint(slog.New(slog.NewTextHandler(&log, nil)))
	if !regexp.MustCompile(`endpoint=https://s3.amazonaws.com\n.*WARN.*http://127.0.0.1:1`).MatchString(log.String()) {
		t.Errorf("the log is %s", &log)
	}
}
