package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/services/eventapi"
)

func TestCommitManyGivesEachCommitItsResult(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	session := f.openSession()
	commits := []string{
		commitJSON("1", ""), commitJSON("2", `"revision":7,`), commitJSON("3", `"revision":1,`), commitJSON("", ""), commitJSON("5", ""),
	}
	for i, commit := range commits {
		commits[i] = fmt.Sprintf(`{"session":%d,"sequence":%d,%s`, session, i+1, commit[1:])
	}
	want := []string{"1 false ", "2 false revision_conflict", "3 false ", "4 true invalid", "5 false unavailable"}
	for range 2 { // a repeat gets the same results
		_, body := f.do(http.MethodPost, rpcnames.CommitsCommitManyProcedure, jsonHeader(), `{"commits":[`+strings.Join(commits, ",")+`]}`)
		var frame edriv1.CommitResultFrame
		if err := protojson.Unmarshal([]byte(body), &frame); err != nil {
			t.Fatalf("decode %s: %v", body, err)
		}
		var got []string
		for _, r := range frame.Results {
			got = append(got, fmt.Sprintf("%d %t %s", r.Sequence, r.Open, r.Error.GetCode()))
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCommitManyNeedsConsecutiveCommitsOfOneSession(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	const first = `{"session":1,"sequence":1}`
	for _, tc := range []struct{ commits, want string }{
		{``, "no commits"},
		{`{"opps":[]}`, "opps"},
		{`{"sequence":1}`, "commit 0 has"},
		{`{"session":1}`, "commit 0 has"},
		{first + `,{"session":2,"sequence":2}`, "commit 1 has"},
		{first + `,{"session":1,"sequence":3}`, "commit 1 has"},
		{first + strings.Repeat(","+first, eventapi.MaxManyCommits), "too_large"},
	} {
		response, body := f.do(http.MethodPost, rpcnames.CommitsCommitManyProcedure, jsonHeader(), `{"commits":[`+tc.commits+`]}`)
		if response.StatusCode != http.StatusBadRequest || !strings.Contains(body, tc.want) {
			t.Errorf("%.80s: got %d %s, want %q", tc.commits, response.StatusCode, body, tc.want)
		}
	}
}
