package access

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/server/servertest"
)

func TestTheWarningOfALockNamesOnlyThePersonsRemainingTokens(t *testing.T) {
	t.Parallel()
	url := servertest.Node(t, nil)
	ctx := t.Context()
	admin := sure(client.New(client.Config{Servers: []string{url}}))
	defer admin.Close()
	token := sure(admin.CreateToken(ctx, "ann", time.Time{}))
	ann := sure(client.New(client.Config{Servers: []string{url}, Token: func(context.Context) (string, error) { return token, nil }}))
	defer ann.Close()
	sure(ann.CreateToken(ctx, "kept", time.Time{}))
	existing := sure(admin.Access(ctx)).Tokens
	sure(ann.CreateToken(ctx, "unlisted", time.Time{}))

	var warnings strings.Builder
	err := warnOfTokens(ctx, &app.App{Stderr: &warnings}, admin, "token/ann", existing)
	if got := warnings.String(); err != nil || strings.Count(got, "\n") != 1 || !strings.Contains(got, `"kept"`) {
		t.Errorf("got %q, %v", got, err)
	}
}

// sure returns v, and panics if err is not nil.
func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
