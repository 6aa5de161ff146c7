package login

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/edri-io/edri/event"
)

const (
	// maxGroups bounds the groups of one token, because the cluster stores them.
	maxGroups = 1000
	// maxAhead is how far the issuer's clock may be ahead. The newest token decides a person's groups, so a token
	// from the future would keep later changes from taking effect.
	maxAhead = 5 * time.Minute
)

// Profile is what a token says about its holder.
type Profile struct {
	DisplayName string   // may be empty
	Groups      []string // sorted; nobody may change them
	Issued      uint64   // in Unix seconds; 0: the token does not say
}

// Profile is Holder, and also returns the holder's profile.
func (i *Issuer) Profile(token string) (name string, p Profile, ok bool) {
	h, ok := i.check(token)
	return h.name, h.profile, ok
}

func (i *Issuer) readProfile(claims map[string]any, issued time.Time) (p Profile, err error) {
	p.DisplayName = displayName(claims)
	if issued.Sub(i.cfg.Now()) <= maxAhead {
		p.Issued = uint64(max(issued.Unix(), 0))
	}
	if i.cfg.GroupsClaim == "" {
		return p, nil
	}
	if p.Issued == 0 {
		return p, errors.New(`the claim "iat" is missing or in the future, and groups need it`)
	}
	if elsewhere, _ := claims["_claim_names"].(map[string]any); elsewhere[i.cfg.GroupsClaim] != nil {
		i.cfg.Logger.Warn("an OpenID token has a link instead of its groups, so it gives no groups; make the issuer send fewer groups", "holder", claims[i.cfg.Claim])
	}
	p.Groups, err = readGroups(claims[i.cfg.GroupsClaim])
	return p, err
}

func displayName(claims map[string]any) string {
	isHidden := func(r rune) bool { return !unicode.IsGraphic(r) }
	for _, claim := range []string{"name", "preferred_username", "email"} {
		if name, _ := claims[claim].(string); name != "" && len(name) <= event.MaxNameBytes && !strings.ContainsFunc(name, isHidden) {
			return name
		}
	}
	return ""
}

// readGroups reads a list of strings, or a single string. It omits names to which no role can be bound.
func readGroups(claim any) (groups []string, err error) {
	list, isList := claim.([]any)
	if !isList && claim != nil {
		list = []any{claim}
	}
	if len(list) > maxGroups {
		return nil, fmt.Errorf("the token has %d groups, and the limit is %d", len(list), maxGroups)
	}
	for _, item := range list {
		group, isString := item.(string)
		if !isString {
			return nil, errors.New("the claim with the groups is not a list of strings")
		}
		if group != "" && event.CheckName("group", "group/"+group) == nil {
			groups = append(groups, group)
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups), nil
}
