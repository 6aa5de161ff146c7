package integration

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
	"github.com/edri-io/edri/internal/base/slow"
)

// statusOfRead returns the status of one read over HTTP, which nothing repeats.
func statusOfRead(t *testing.T, n *cluster.Node, token string) int {
	t.Helper()
	request, err := http.NewRequestWithContext(within(t, 30*time.Second), http.MethodGet, n.URL()+"/v1/events?limit=1&consistency=stale", nil)
	must(t, err)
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
	must(t, response.Body.Close())
	return response.StatusCode
}

func TestANewTokenWorksAtEveryNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := start(t, 3)
	ctx := within(t, time.Minute)
	first := leader(t, c)
	admin := connect(t, first.URL())
	for i := range 30 {
		token, err := admin.CreateToken(ctx, fmt.Sprint("t", i), time.Time{})
		must(t, err)
		if got := statusOfRead(t, c.Followers(first)[i%2], token); got == http.StatusUnauthorized {
			t.Fatalf("token %d is refused by a follower", i)
		}
	}
	waitUntil(t, ctx, func() bool { return statusOfRead(t, c.Followers(first)[0], "edri_wrong") == http.StatusUnauthorized })
}

// The principal has a role already, so that only the single right is new to the follower.
func TestANewRoleWorksAtEveryNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := start(t, 3)
	ctx := within(t, time.Minute)
	first := leader(t, c)
	admin := connect(t, "unix:"+filepath.Join(first.DataDir, "admin.sock"))
	token, err := admin.CreateToken(ctx, "app", time.Time{})
	must(t, err)
	must(t, admin.BindRole(ctx, "token/app", "operator"))
	must(t, admin.UnbindRole(ctx, "anonymous", "admin"))
	follower := c.Followers(first)[0]
	for i := range 30 {
		name := fmt.Sprint("s", i)
		must(t, admin.SetRole(ctx, client.Role{Name: name, Grants: []client.Grant{
			{May: []string{"append", "read"}, Names: map[string][]string{"streams": {name}, "subscriptions": {name}}},
		}}))
		must(t, admin.BindRole(ctx, "token/app", name))
		path, contentType, body := "/edri.v1.Subscriptions/Get", "application/json", `{"name":"`+name+`"}`
		if i%2 == 0 {
			path, contentType, body = "/v1/events?stream="+name, "application/cloudevents+json", `{"specversion":"1.0","id":"`+name+`","source":"/s","type":"t"}`
		}
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, follower.URL()+path, strings.NewReader(body))
		must(t, err)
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
			c := start(t, 3)
			ctx := within(t, 2*time.Minute)
			away := c.Nodes()[2]
			admin := connect(t, "unix:"+filepath.Join(c.Nodes()[0].DataDir, "admin.sock"))
			newToken := func() string {
				token, err := admin.CreateToken(ctx, "app", time.Time{})
				must(t, err)
				return token
			}
			deleted := newToken()
			list, err := admin.Access(ctx)
			must(t, err)
			must(t, admin.BindRole(ctx, "token/app", "reader"))
			must(t, admin.UnbindRole(ctx, "anonymous", "admin"))
			waitUntil(t, ctx, func() bool { return statusOfRead(t, away, "") == http.StatusUnauthorized })
			_, err = away.Terminate(ctx)
			must(t, err)
			must(t, admin.DeleteToken(ctx, list.Tokens[0]))
			created := newToken()
			if damaged {
				must(t, os.Truncate(filepath.Join(away.DataDir, "data-000001", "state.db"), 4096))
			}

			for _, n := range c.Nodes()[:2] {
				must(t, n.Pause())
			}
			must(t, away.Start())
			waitUntil(t, ctx, func() bool { return statusOfRead(t, away, "") != 0 })
			for who, token := range map[string]string{"the deleted token": deleted, "the new token": created, "anonymous": ""} {
				if got := statusOfRead(t, away, token); got != http.StatusServiceUnavailable {
					t.Errorf("%s gets %d, want 503", who, got)
				}
			}
			for _, n := range c.Nodes()[:2] {
				must(t, n.Resume())
			}
			waitUntil(t, ctx, func() bool { return statusOfRead(t, away, created) == http.StatusOK })
			waitUntil(t, ctx, func() bool { return statusOfRead(t, away, deleted) == http.StatusUnauthorized })
		})
	}
}

func TestChangesOfRightsWaitForANewCluster(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := prepare(t, 3)
	ctx := within(t, time.Minute)
	first := c.Nodes()[0]
	must(t, first.Start())
	waitUntil(t, ctx, func() bool { return statusOfRead(t, first, "") != 0 })
	admin := connect(t, "unix:"+filepath.Join(first.DataDir, "admin.sock"))
	early, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	if _, err := admin.CreateToken(early, "early", time.Time{}); event.CodeOf(err) == event.CodeInvalid {
		t.Errorf("before there is a cluster: %v", err)
	}
	for _, n := range c.Nodes()[1:] {
		must(t, n.Start())
	}
	must(t, connect(t, first.URL()).SetRole(ctx, client.Role{Name: "orders", Grants: []client.Grant{
		{May: []string{"read"}, Names: map[string][]string{"streams": {"order/*"}}},
	}}))
}
