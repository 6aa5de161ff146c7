package objects_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/slow"
)

func servedBy(t *testing.T, handler http.HandlerFunc) objects.Store {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return open(t, "s3://archive/edri?region=test&endpoint="+server.URL, anyKeys)
}

func TestAProxysAnswerIsNeitherAMissingObjectNorAnEmptyList(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const page = "<html><body>Back soon</body></html>"
	for _, body := range []string{"", "404 page not found", page} {
		wantUnavailable(t, servedBy(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, http.StatusNotFound) }))
	}
	store := servedBy(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, page) })
	if list, err := store.List(t.Context(), "."); err == nil {
		t.Errorf("a web page is the list %v", list)
	}
}

func TestAListSendsOnePagingParameter(t *testing.T) {
	t.Parallel()
	const more = "<IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken>"
	pages := map[string]string{
		"edri/a": "<Contents><Key>edri/b</Key></Contents>" + fmt.Sprintf(more, "empty"),
		"empty":  fmt.Sprintf(more, "last"),
		"last":   "<Contents><Key>edri/c</Key></Contents>",
	}
	store := servedBy(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "<ListBucketResult>%s</ListBucketResult>", pages[r.FormValue("start-after")+r.FormValue("continuation-token")])
	})
	if list, err := store.ListAfter(t.Context(), ".", "a", 9); err != nil || len(list) != 2 {
		t.Errorf("got %v, %v; want b and c", list, err)
	}
}

func TestAnEndpointThatOnlyCommandsObeyIsAWarning(t *testing.T) {
	t.Setenv("AWS_ENDPOINT_URL_S3", "")
	t.Setenv("AWS_ENDPOINT_URL", "http://ann:hush@127.0.0.1:1/")
	for place, want := range map[string]bool{"s3://backup": true, "s3://backup?endpoint=http://127.0.0.1:2": false, "/backup": false} {
		if got := objects.EndpointWarning(place); strings.Contains(got, "use http://127.0.0.1:1 here") != want {
			t.Errorf("%s: the warning is %q", place, got)
		}
	}
}

func TestABucketKeepsVersionsUnlessARuleExpiresThem(t *testing.T) {
	t.Parallel()
	const rule = `<Rule><Status>Enabled</Status><Filter>%s</Filter>
<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration></Rule>`
	for _, test := range []struct {
		status, versionID, filter string
		want                      bool
	}{
		{"", "v1", "", false},
		{"Enabled", "", "", true},
		{"Suspended", "", "", true},
		{"denied", "v1", "", true},
		{"denied", "null", "", false},
		{"Enabled", "", "<Prefix>edri/</Prefix>", false},
		{"Enabled", "", "<Prefix>other/</Prefix>", true},
		{"Enabled", "", "<Tag><Key>a</Key><Value>b</Value></Tag>", true},
	} {
		store := servedBy(t, func(w http.ResponseWriter, r *http.Request) {
			switch query := r.URL.Query(); {
			case r.Method == http.MethodPut:
				w.Header().Set("X-Amz-Version-Id", test.versionID)
			case query.Has("versioning") && test.status != "denied":
				fmt.Fprintf(w, "<VersioningConfiguration><Status>%s</Status></VersioningConfiguration>", test.status)
			case query.Has("lifecycle") && test.filter != "":
				fmt.Fprintf(w, "<LifecycleConfiguration>"+rule+"</LifecycleConfiguration>", test.filter)
			default:
				w.WriteHeader(http.StatusForbidden)
			}
		})
		err := store.Put(t.Context(), "a", strings.NewReader("x"), 1)
		if got := objects.KeepsVersions(t.Context(), store); err != nil || got != test.want {
			t.Errorf("%+v: got %v, %v", test, got, err)
		}
	}
}

// hugeFolder counts how often its directory is read.
type hugeFolder struct {
	objects.Store
	left, reads int
}

func (f *hugeFolder) ListAfter(_ context.Context, _, _ string, limit int) ([]objects.Object, error) {
	page := make([]objects.Object, min(limit, f.left))
	f.left -= len(page)
	f.reads++
	return page, nil
}

func TestAMillionFilesAreListedInFivePasses(t *testing.T) {
	t.Parallel()
	folder := &hugeFolder{left: 1e6}
	pager := objects.Pager{Store: folder}
	for range 9 {
		pager.Next(t.Context())
	}
	if folder.left != 0 || folder.reads != 5 {
		t.Errorf("%d files are left after %d passes", folder.left, folder.reads)
	}
}
