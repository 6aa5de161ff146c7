package gateway_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
)

const blobSite = `guard: session.check
routes:
  GET /files/{hash}: {blob: "customer/{customer}/{hash}", from: {customer: user}}
`

func TestARouteServesOnlyItsUsersBlobsAndNeverAsActiveContent(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newTalk(t)
	s.runHandlers(t)
	g := s.another(t, siteWith(t, blobSite, ""), gateway.Options{})
	put := func(content, media string) (path string) {
		t.Helper()
		blob, err := s.cluster.PutBlob(t.Context(), "customer/ann", strings.NewReader(content), client.BlobOptions{Type: media})
		if err != nil {
			t.Fatal(err)
		}
		return "/files" + strings.TrimPrefix(blob.ID, "customer/ann")
	}

	for _, c := range []struct{ content, media, want string }{
		{strings.Repeat("0123456789", 150_000), "application/pdf", "application/pdf"},
		{"", "", "application/octet-stream"},
		{"<p>page", "text/html; charset=utf-8", "text/html; charset=utf-8"},
		{"let script", "Text/JavaScript; charset=utf-8", "application/octet-stream"},
		{"p {}", "text/css", "application/octet-stream"},
	} {
		path := put(c.content, c.media)
		for method, body := range map[string]string{"GET": c.content, "HEAD": ""} {
			got := g.do(t, method, path, "", as("ann")...)
			if got.StatusCode != 200 || got.text != body || c.content != "" && got.ContentLength != int64(len(c.content)) {
				t.Errorf("%s %s: got status %d, length %d and %d bytes", method, c.media, got.StatusCode, got.ContentLength, len(got.text))
			}
			for name, want := range map[string]string{
				"Content-Type": c.want, "Content-Disposition": "attachment", "X-Content-Type-Options": "nosniff",
				"Content-Security-Policy": "sandbox; default-src 'none'", "Cache-Control": "no-store",
			} {
				if got := got.Header.Get(name); got != want {
					t.Errorf("%s %s: got %s %q, want %q", method, c.media, name, got, want)
				}
			}
		}
	}

	path := put("private", "text/plain")
	g.do(t, "GET", path, "").want(t, 401)
	g.do(t, "GET", path, "", as("bob")...).want(t, 404, "there is no such file")
	g.do(t, "GET", path+"?customer=ann", "", as("bob")...).want(t, 404)
	g.do(t, "GET", "/files/short", "", as("ann")...).want(t, 404, "there is no such file")
	g.do(t, "GET", "/files/..%2Fann%2F"+strings.TrimPrefix(path, "/files/"), "", as("bob")...).want(t, 400)
}

// The cluster trusts the hash with which a client finishes its upload.
func TestTheDownloadOfACorruptBlobBreaksOff(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newTalk(t)
	node, hash := &shop{url: s.node}, strings.Repeat("0", 64)
	call := func(procedure, fields string) {
		t.Helper()
		node.do(t, "POST", "/edri.v1.Blobs/"+procedure, `{"name":"a","upload":"0123456789abcdef",`+fields+"}").want(t, 200)
	}
	const chunks, chunkBytes = 5, 256 << 10
	call("Begin", `"size":0`)
	for i := range chunks {
		call("Write", fmt.Sprintf(`"index":%d,"data":%q`, i, base64.StdEncoding.EncodeToString(make([]byte, chunkBytes))))
	}
	call("Finish", fmt.Sprintf(`"size":%d,"sha256":%q`, chunks*chunkBytes, hash))

	g := s.another(t, siteWith(t, `routes: {"GET /{hash}": {blob: "a/{hash}"}}`, ""), gateway.Options{})
	response, err := http.Get(g.url + "/" + hash)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if n, err := io.Copy(io.Discard, response.Body); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %d bytes and %v, want %v", n, err, io.ErrUnexpectedEOF)
	}
}

func TestMistakesOfABlobRoute(t *testing.T) {
	t.Parallel()
	for route, want := range map[string]string{
		`POST /{hash}: {blob: "a/{hash}"}`:              "blob needs the method GET, and no page",
		`GET /{hash}: {blob: "a/{hash}", page: a.html}`: "blob needs the method GET, and no page",
		`GET /{hash}: {blob: "a/{hash}", output: a}`:    "choose one",
		`GET /{hash}: {blob: "{name}/{hash}"}`:          "{name} must be in the path or under from",
		`GET /{id...}: {blob: "{id}"}`:                  "blob must be an id",
	} {
		if _, err := gateway.Load(siteWith(t, "routes:\n  "+route, "")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", route, err, want)
		}
	}
}
