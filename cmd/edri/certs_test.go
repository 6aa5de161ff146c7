package main

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/pki"
)

func TestAnExpiredCertificateIsAnError(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	created := time.Now().Add(-pki.Life - time.Hour)
	authority, err := pki.NewAuthority(created)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := authority.Issue(pki.Holder{Kind: pki.Client, Name: "old"}, nil, created)
	if err != nil {
		t.Fatal(err)
	}
	files, err := pki.FilesWith(pki.FilesOf("old", pki.Client), pair, authority.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	signs, err := pki.FilesWith(pki.AuthorityFiles("ca"), authority.Pair)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "certs")
	if err := pki.CreateFolder(nil, dir, append(files, signs...)); err != nil {
		t.Fatal(err)
	}
	edri := func(args ...string) (code int, stdout, stderr string) {
		var out, errors bytes.Buffer
		code = run(t.Context(), append([]string{"certs"}, args...), func(string) (string, bool) { return "", false }, strings.NewReader(""), &out, &errors)
		return code, out.String(), errors.String()
	}
	code, stdout, stderr := edri("show", dir)
	if code != exitError || !strings.Contains(stdout, ", which is past\n") || !strings.HasSuffix(stderr, "old has expired\n") {
		t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
	}
	if code, stdout, stderr = edri("renew", dir, "--ca", filepath.Join(dir, "ca")); code != exitOK {
		t.Errorf("renew: exit code %d\n%s%s", code, stdout, stderr)
	}
	if !strings.Contains(stderr, "expires early, together with its authority") {
		t.Errorf("no warning that the authority ends: %s", stderr)
	}
	if code, stdout, stderr = edri("show", dir); code != exitOK {
		t.Errorf("once it is renewed: exit code %d\n%s%s", code, stdout, stderr)
	}
}
