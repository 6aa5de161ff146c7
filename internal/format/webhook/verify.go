package webhook

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// tolerance is how far a signed time may be from the receiver's clock.
const tolerance = 5 * time.Minute

// Message has the sender's id and type of a webhook. Each is empty if the sender gave none.
type Message struct{ ID, Type string }

// Scheme is the way in which a sender signs.
type Scheme struct {
	// Keys reads the text of a secret.
	Keys func(secret string) (Keys, error)
	// Verify returns an error unless one of the keys has signed the request. The sender may see the error.
	Verify func(keys Keys, header http.Header, body []byte, now time.Time) (Message, error)
	// headers are those of which the sender always gives one, also without a secret.
	headers []string
}

// Recognizes reports whether a request claims to come from this sender. It checks no signature.
func (s Scheme) Recognizes(header http.Header) bool {
	return slices.ContainsFunc(s.headers, func(name string) bool { return header.Get(name) != "" })
}

// Schemes has the schemes by name.
var Schemes = map[string]Scheme{
	"github":   {textKeys, verifyGitHub, []string{"X-GitHub-Delivery"}},
	"stripe":   {textKeys, verifyStripe, []string{"Stripe-Signature"}},
	"standard": {StandardKeys, verifyStandard, []string{"Webhook-Id", "Svix-Id"}},
}

func verifyGitHub(keys Keys, header http.Header, body []byte, _ time.Time) (Message, error) {
	const name = "X-Hub-Signature-256"
	format := func(mac []byte) string { return "sha256=" + hex.EncodeToString(mac) }
	if !keys.match(header.Values(name), format, "", body) {
		return Message{}, mismatch(name, header.Get(name))
	}
	if escaped, ok := strings.CutPrefix(string(body), "payload="); ok { // GitHub can send its JSON in a form
		payload, _ := url.QueryUnescape(escaped) // a broken form has no action
		body = []byte(payload)
	}
	m := Message{ID: header.Get("X-GitHub-Delivery"), Type: header.Get("X-GitHub-Event")}
	if action := membersOf(body).text("action"); action != "" && m.Type != "" {
		m.Type += "." + action
	}
	return m, nil
}

func verifyStripe(keys Keys, header http.Header, body []byte, now time.Time) (Message, error) {
	const name = "Stripe-Signature"
	var timestamp string
	var signatures []string
	for part := range strings.SplitSeq(header.Get(name), ",") {
		switch field, value, _ := strings.Cut(strings.TrimSpace(part), "="); field {
		case "t":
			timestamp = value
		case "v1":
			signatures = append(signatures, value)
		}
	}
	if !keys.match(signatures, hex.EncodeToString, timestamp+".", body) {
		return Message{}, mismatch(name, header.Get(name))
	}
	top := membersOf(body)
	return Message{ID: top.text("id"), Type: top.text("type")}, checkTime(timestamp, now)
}

func verifyStandard(keys Keys, header http.Header, body []byte, now time.Time) (Message, error) {
	// Senders that use Svix have the same scheme under other names.
	get := func(name string) string { return cmp.Or(header.Get("Webhook-"+name), header.Get("Svix-"+name)) }
	id, timestamp, signatures := get("Id"), get("Timestamp"), get("Signature")
	if !keys.match(strings.Fields(signatures), standardSignature, id+"."+timestamp+".", body) {
		return Message{}, mismatch("Webhook-Signature", signatures)
	}
	return Message{ID: id, Type: membersOf(body).text("type")}, checkTime(timestamp, now)
}

func mismatch(header, value string) error {
	if value == "" {
		return fmt.Errorf("the header %s is missing; give the sender a secret", header)
	}
	return fmt.Errorf("the header %s does not match; the sender has another secret, or the request was changed on its way", header)
}

func checkTime(timestamp string, now time.Time) error {
	seconds, err := strconv.ParseInt(timestamp, 10, 64)
	if err != nil {
		return errors.New("the signed time is not a number of seconds")
	}
	if seconds < now.Add(-tolerance).Unix() || seconds > now.Add(tolerance).Unix() {
		return fmt.Errorf("the signed time %d is more than %v from the receiver's time %d; check both clocks", seconds, tolerance, now.Unix())
	}
	return nil
}

// members are the members of a JSON object. A struct would also match names in another case.
type members map[string]json.RawMessage

func membersOf(body []byte) (m members) {
	_ = json.Unmarshal(body, &m) // other bodies have no members
	return m
}

// text returns a member that is a string, or else "".
func (m members) text(name string) (text string) {
	_ = json.Unmarshal(m[name], &text)
	return text
}
