package linkfields

import (
	"errors"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// Field is a setting of one config.
type Field struct {
	// Name is the flag and the key. Value is the placeholder in help.
	Name, Value, Help string
	// List points to the setting if it is a list, whose text has commas between the items.
	List *[]string
	// Set reads a text. The empty text unsets the setting.
	Set func(text string) error
	// Text returns the setting as Set reads it.
	Text func() string
}

// Of returns the settings of c, in the order in which people read them.
func Of(c *client.LinkConfig) []Field {
	return []Field{
		list("to", "ADDRESSES", &c.To, "nodes of the other cluster: URL, HOST or HOST:PORT; the link connects only to these addresses"),
		text("token", "SECRET", &c.Token, "file in the secrets directory with an access token that the other cluster has issued"),
		text("ca", "SECRET", &c.CA, "file in the secrets directory with the other cluster's CA certificate; default: the system's authorities"),
		text("cert", "SECRET", &c.Cert, "file in the secrets directory with a client certificate, instead of a token"),
		text("key", "SECRET", &c.Key, "file in the secrets directory with the private key of the client certificate"),
		text("as", "NAME", &c.As, "name of the link at the other side; default: the name of the token or certificate"),
		list("send", "PATTERNS", &c.Send, "copy these types to the other side"),
		list("receive", "PATTERNS", &c.Receive, "copy these types from the other side"),
		list("ask", "PATTERNS", &c.Ask, "forward requests of these types to the other cluster"),
		list("answer", "PATTERNS", &c.Answer, "handle requests of these types for the other cluster"),
		list("share", "PATTERNS", &c.Share, "send all events of these types, and receive those that this cluster subscribes to; requests of these types go to a cluster that handles them"),
		text("stream-prefix", "PREFIX", &c.StreamPrefix, "take only events and requests of streams with this prefix"),
		text("prefix", "PREFIX", &c.Prefix, "add this prefix to the stream name of each copied event and forwarded request"),
		size("rate", &c.Rate, "maximum compressed bytes a second in each direction; default: no limit"),
		age("max-hold-age", &c.MaxHoldAge, "protect an unreplicated event from deletion until it is this old; default 7d"),
		size("max-hold-bytes", &c.MaxHoldBytes, "protect an unreplicated event from deletion until all newer events in the cluster total this size; default 10GiB"),
	}
}

func text(name, value string, s *string, help string) Field {
	return Field{Name: name, Value: value, Help: help,
		Set:  func(text string) error { *s = text; return nil },
		Text: func() string { return *s }}
}

func list(name, value string, items *[]string, help string) Field {
	return Field{Name: name, Value: value, Help: help, List: items,
		Set: func(text string) error {
			*items = nil
			for item := range strings.SplitSeq(text, ",") {
				if item = strings.TrimSpace(item); item != "" {
					*items = append(*items, item)
				}
			}
			return nil
		},
		Text: func() string { return strings.Join(*items, ",") }}
}

func size(name string, n *int64, help string) Field {
	return number(name, "SIZE", n, help, event.ParseSize, event.FormatSize, "is not a size such as 64KiB or 10GiB")
}

func age(name string, d *time.Duration, help string) Field {
	return number(name, "DURATION", d, help, event.ParseDuration, event.FormatDays, "is not a duration such as 36h or 30d")
}

// number is a setting that is unset if it is 0.
func number[N ~int64](name, value string, n *N, help string, parse func(string) (N, error), format func(N) string, wrong string) Field {
	return Field{Name: name, Value: value, Help: help,
		Set: func(text string) (err error) {
			*n = 0
			if text == "" {
				return nil
			}
			if *n, err = parse(text); err != nil || *n < 0 {
				return errors.New(wrong)
			}
			return nil
		},
		Text: func() string {
			if *n == 0 {
				return ""
			}
			return format(*n)
		}}
}
