package connector

import (
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/redact"
	"github.com/edri-io/edri/internal/base/secrets"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/links"
)

const (
	defaultPort  = "7420"
	maxAddresses = 16
	// maxPatterns limits each list of event type patterns in a link's settings. maxWants limits the total number of
	// patterns by which a link selects incoming events, including the patterns that come from subscriptions.
	maxPatterns  = 100
	maxWants     = 10_000
	maxNoteBytes = 1000
)

func invalid(format string, args ...any) error {
	return event.Errorf(event.CodeInvalid, format, args...)
}

// configOf converts a link's settings from their protobuf message. It refuses fields that this version does not know.
func configOf(m *edriv1.LinkConfig) (links.Config, error) {
	encoded, err := proto.Marshal(m)
	if err != nil {
		return links.Config{}, invalid("config: %v", err)
	}
	c, err := links.DecodeConfig(encoded)
	if err != nil {
		return c, invalid("config: %v", err)
	}
	return c, nil
}

// checkDialled validates the settings of a link for which this cluster opens the connections.
func checkDialled(c *links.Config) error {
	if len(c.To) == 0 || len(c.To) > maxAddresses {
		return invalid("to: a link has 1 to %d addresses of the other cluster, not %d", maxAddresses, len(c.To))
	}
	for _, address := range c.To {
		if _, err := baseURL(address, c); err != nil {
			return err
		}
	}
	for _, r := range usesSecrets(c) {
		if err := secrets.CheckName(r.Name); err != nil {
			return invalid("%v", err)
		}
	}
	if (c.Cert == "") != (c.Key == "") {
		return invalid("cert and key: name both or neither")
	}
	return checkShared(c)
}

// checkShared validates the settings that both clusters of a link store.
func checkShared(c *links.Config) error {
	lists := [][]string{c.Send, c.Receive, c.Ask, c.Answer, c.Share}
	if len(slices.Concat(lists...)) == 0 {
		return invalid("the link would carry nothing; give it patterns to send, receive, ask, answer or share")
	}
	for _, patterns := range lists {
		if len(patterns) > maxPatterns {
			return event.TooLarge("patterns of one kind", int64(len(patterns)), maxPatterns)
		}
		for _, p := range patterns {
			if err := checkPattern(p); err != nil {
				return err
			}
		}
	}
	for _, prefix := range []string{c.StreamPrefix, c.Prefix} {
		if err := event.CheckText("prefix of streams", prefix, event.MaxNameBytes); err != nil {
			return err
		}
		if links.IsReserved(prefix) {
			return invalid("prefix %q: these streams are edri's own, and links do not copy them", prefix)
		}
	}
	if c.Rate < 0 || c.MaxHoldAge < 0 || c.MaxHoldBytes < 0 {
		return invalid("rate, max_hold_age and max_hold_bytes must not be negative")
	}
	if c.As != "" {
		return links.CheckName(c.As)
	}
	return nil
}

func checkPattern(p string) error {
	switch err := event.CheckName("pattern", p); {
	case err != nil:
		return err
	case strings.Contains(strings.TrimSuffix(p, "*"), "*"):
		return invalid("pattern %q: * may stand only at the end; give several patterns as a list, such as a.*,b.*", p)
	case strings.HasPrefix(p, event.OwnTypePrefix):
		return invalid("pattern %q: types that begin with %q are edri's own, and links do not carry them", p, event.OwnTypePrefix)
	}
	return nil
}

// baseURL turns an address into a URL. The default scheme is https, but http for a loopback address if the link has
// no certificates.
func baseURL(address string, c *links.Config) (*url.URL, error) {
	if redact.HasToken(address) || strings.Contains(address, "@") {
		return nil, invalid("to: an address has a credential; write the token into a file in the secrets directory")
	}
	raw, short := address, !strings.Contains(address, "://")
	if ip, err := netip.ParseAddr(raw); err == nil && ip.Is6() {
		raw = "[" + raw + "]"
	}
	if short {
		raw = "https://" + raw
	}
	u, err := url.Parse(raw)
	if err != nil || len(address) > event.MaxNameBytes || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" || u.RawQuery+u.Fragment != "" {
		return nil, invalid("to %.80q: write an address such as hub.example.org or https://10.0.0.1:7420", address)
	}
	ip := net.ParseIP(u.Hostname())
	loopback, certificates := u.Hostname() == "localhost" || ip != nil && ip.IsLoopback(), c.CA+c.Cert != ""
	if short && u.Port() == "" {
		u.Host = net.JoinHostPort(u.Hostname(), defaultPort)
	}
	if short && loopback && !certificates {
		u.Scheme = "http"
	}
	if u.Scheme == "http" && (certificates || c.Token != "" && !loopback) {
		return nil, invalid("to %q: certificates need https, and a token is not sent in plain text over the network; write https://", address)
	}
	u.Path = strings.TrimRight(u.Path, "/")
	return u, nil
}

// usesSecrets returns the permissions to use the secrets in a link's settings, such as its token.
func usesSecrets(c *links.Config) (rights []core.Right) {
	for _, name := range []string{c.Token, c.CA, c.Cert, c.Key} {
		if name != "" {
			rights = append(rights, core.Right{Verb: core.Use, Object: core.Secrets, Name: name})
		}
	}
	return rights
}

// RightsToDefine returns the permissions that a caller needs to define a link. The permission to append is checked
// later, for each event.
func RightsToDefine(name string, c *links.Config) []core.Right {
	rights := append([]core.Right{links.Right(core.Define, name), links.Right(core.Connect, name)}, usesSecrets(c)...)
	if len(c.Sends()) > 0 {
		rights = append(rights, core.Selects("", c.StreamPrefix, false))
	}
	if len(c.Ask)+len(c.Share) > 0 {
		asks := forward.Ask(name)
		rights = append(rights, core.Selects("", "", false), core.Right{Verb: core.Append, Object: core.Streams, Name: "dead/" + asks})
		for _, verb := range []core.Verb{core.Read, core.Define, core.Consume} {
			rights = append(rights, core.Right{Verb: verb, Object: core.Subscriptions, Name: asks})
		}
	}
	return rights
}
