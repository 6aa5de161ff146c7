package nodes_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// statusOfRead returns the status of one read over HTTP, which nothing repeats.
func statusOfRead(t *testing.T, n *cluster.Node, token string) int {
	t.Helper()
	request, err := http.NewRequestWithContext(harness.Within(t, 30*time.Second), http.MethodGet, n.URL()+"/v1/events?limit=1&consistency=stale", nil)
	harness.Must(t, err)
	return statusOf(t, request, token)
}

// statusOf returns the status of a request, 0 if there is no answer.
func statusOf(t *testing.T, request *http.Request, token string) int {
	t.Helper()
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0
	}
	harness.Must(t, response.Body.Close())
	return response.StatusCode
}

func TestANewTokenWorksAtEveryNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, time.Minute)
	first := harness.Leader(t, c)
	admin := harness.Connect(t, first.URL())
	for i := range 30 {
		token, err := admin.CreateToken(ctx, fmt.Sprint("t", i), time.Time{})
		harness.Must(t, err)
		if got := statusOfRead(t, c.Followers(first)[i%2], token); got == http.StatusUnauthorized {
			t.Fatalf("token %d is refused by a follower", i)
		}
	}
	harness.WaitUntil(t, ctx, func() bool { return statusOfRead(t, c.Followers(first)[0], "edri_wrong") == http.StatusUnauthorized })
}

// The principal has a role already, so that only the single right is new to the follower.
func TestANewRoleWorksAtEveryNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, time.Minute)
	first := harness.Leader(t, c)
	admin := harness.Connect(t, "unix:"+filepath.Join(first.DataDir, "admin.sock"))
	token, err := admin.CreateToken(ctx, "app", time.Time{})
	harness.Must(t, err)
	harness.Must(t, admin.BindRole(ctx, "token/app", "operator"))
	harness.Must(t, admin.UnbindRole(ctx, "anonymous", "admin"))
	follower := c.Followers(first)[0]
	for i := range 30 {
		name := fmt.Sprint("s", i)
		harness.Must(t, admin.SetRole(ctx, client.Role{Name: name, Grants: []client.Grant{
			{May: []string{"append", "read"}, Names: map[string][]string{"streams": {name}, "subscriptions": {name}}},
		}}))
		harness.Must(t, admin.BindRole(ctx, "token/app", name))
		path, contentType, body := "/edri.v1.Subscriptions/Get", "application/json", `{"name":"`+name+`"}`
		if i%2 == 0 {
			path, contentType, body = "/v1/events?stream="+name, "application/cloudevents+json", `{"specversion":"1.0","id":"`+name+`","source":"/s","type":"t"}`
		}
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, follower.URL()+path, strings.NewReader(body))
		harness.Must(t, err)
		request.Header.Set("Content-Type", contentType)
		if got := statusOf(t, request, token); got == http.StatusForbidden || got == http.StatusBadRequest {
			t.Fatalf("%s gets %d", path, got)
		}
	}
}

// A node that was away has missed new and deleted tokens. A node that mends its state knows no tokens.
func TestANodeWithoutTheCurrentRightsIsUnavailable(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, damaged := range map[string]bool{"it was away": false, "it mends its state": true} {
		t.Run(name, func(t *testing.T) {
			c := harness.Start(t, 3)
			ctx := harness.Within(t, 2*time.Minute)
			away := c.Nodes()[2]
			admin := harness.Connect(t, "unix:"+filepath.Join(c.Nodes()[0].DataDir, "admin.sock"))
			newToken := func() string {
				token, err := admin.CreateToken(ctx, "app", time.Time{})
				harness.Must(t, err)
				return token
			}
			deleted := newToken()
			list, err := admin.Access(ctx)
			harness.Must(t, err)
			harness.Must(t, admin.BindRole(ctx, "token/app", "reader"))
			harness.Must(t, admin.UnbindRole(ctx, "anonymous", "admin"))
			harness.WaitUntil(t, ctx, func() bool { return statusOfRead(t, away, "") == http.StatusUnauthorized })
			_, err = away.Terminate(ctx)
			harness.Must(t, err)
			harness.Must(t, admin.DeleteToken(ctx, list.Tokens[0]))
			created := newToken()
			if damaged {
				harness.Must(t, os.Truncate(filepath.Join(away.DataDir, "data-000001", "state.db"), 4096))
			}

			for _, n := range c.Nodes()[:2] {
				harness.Must(t, n.Pause())
			}
			harness.Must(t, away.Start())
			harness.WaitUntil(t, ctx, func() bool { return statusOfRead(t, away, "") != 0 })
			for who, token := range map[string]string{"the deleted token": deleted, "the new token": created, "anonymous": ""} {
				if got := statusOfRead(t, away, token); got != http.StatusServiceUnavailable {
					t.Errorf("%s gets %d, want 503", who, got)
				}
			}
			for _, n := range c.Nodes()[:2] {
				harness.Must(t, n.Resume())
			}
			harness.WaitUntil(t, ctx, func() bool { return statusOfRead(t, away, created) == http.StatusOK })
			harness.WaitUntil(t, ctx, func() bool { return statusOfRead(t, away, deleted) == http.StatusUnauthorized })
		})
	}
}

func TestChangesOfRightsWaitForANewCluster(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Prepare(t, 3)
	ctx := harness.Within(t, time.Minute)
	first := c.Nodes()[0]
	harness.Must(t, first.Start())
	harness.WaitUntil(t, ctx, func() bool { return statusOfRead(t, first, "") != 0 })
	admin := harness.Connect(t, "unix:"+filepath.Join(first.DataDir, "admin.sock"))
	early, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	if _, err := admin.CreateToken(early, "early", time.Time{}); event.CodeOf(err) == event.CodeInvalid {
		t.Errorf("before there is a cluster: %v", err)
	}
	for _, n := range c.Nodes()[1:] {
		harness.Must(t, n.Start())
	}
	harness.Must(t, harness.Connect(t, first.URL()).SetRole(ctx, client.Role{Name: "orders", Grants: []client.Grant{
		{May: []string{"read"}, Names: map[string][]string{"streams": {"order/*"}}},
	}}))
}
