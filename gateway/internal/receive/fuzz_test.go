package receive

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/spool"
)

// eachMember agrees with the standard library.
func FuzzMembers(f *testing.F) {
	f.Add(`{ }`)
	f.Add(`{ "a\"" : [1, {"b": "}\\"}] , "":null,"\u00e4:":"," ,"":{}}`)
	f.Fuzz(func(t *testing.T, text string) {
		var want map[string]json.RawMessage
		if json.Unmarshal([]byte(text), &want) != nil || text[0] != '{' || !utf8.ValidString(text) {
			return
		}
		got := map[string]json.RawMessage{}
		eachMember([]byte(text), func(name string, value []byte) { got[name] = value })
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

// An upload is refused with a status of 4xx, or its files are as their descriptions say.
func FuzzUpload(f *testing.F) {
	f.Add("multipart/form-data; boundary=x", "", "--x\r\nContent-Disposition: form-data; name=a; filename=\"../b\"\r\n\r\n1\r\n--x--")
	f.Add("multipart/form-data; boundary=x", "", "--x\r\nContent-Disposition: form-data; name=a\r\n")
	f.Add("image/png", `attachment; filename*=UTF-8''%00%2F..`, "abc")
	f.Add("application/json", "", `{"a":[{"sha256":1}]}`)
	rt, files := &sitedef.Route{Method: "POST", Path: "/", Request: &eventdata.Type{Open: true}}, spool.New(f.TempDir(), 1<<30, 0)
	f.Fuzz(func(t *testing.T, media, disposition, body string) {
		r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body))
		r.Header = http.Header{"Content-Type": {media}, "Content-Disposition": {disposition}}
		u := &Upload{spool: files}
		defer u.Close()
		if _, _, err := Fields(rt, r, nil, u); err != nil && problems.Of(err).Status >= http.StatusInternalServerError {
			t.Fatal(err)
		}
		for _, file := range slices.Concat(slices.Collect(maps.Values(u.byField))...) {
			content, err := io.ReadAll(io.NewSectionReader(u.Content[file.SHA256], 0, file.Size))
			if err != nil || fmt.Sprintf("%x", sha256.Sum256(content)) != file.SHA256 || !utf8.ValidString(file.Name) ||
				len(file.Name) > headers.MaxNameBytes || strings.ContainsAny(file.Name, "/\\\x00\n") || strings.Trim(file.Name, ".") == "" {
				t.Fatalf("%+v has the content %q, %v", file, content, err)
			}
		}
	})
}
