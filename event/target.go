package event

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// maxURLBytes is the length of the longest URL of a receiver.
const maxURLBytes = 2048

// Target makes the nodes handle a subscription's events themselves, so that it needs no program.
// They push each event to a URL, or they start or signal a run. See docs/guides/delivery/push.md.
type Target struct {
	// Push is the URL to which each event is posted.
	Push string `json:"push,omitempty"`
	// Secret names the file in each node's secrets directory whose key signs the pushes.
	Secret string `json:"secret,omitempty"`
	// Binary posts events in the binary mode of CloudEvents. Such pushes cannot be signed.
	Binary bool `json:"binary,omitempty"`
	// Headers names the file in each node's secrets directory whose lines are headers of each push,
	// such as "Authorization: Bearer TOKEN".
	Headers string `json:"headers,omitempty"`

	// StartWorkflow is the workflow of which each event starts a run. The input is the event's data.
	StartWorkflow string `json:"start_workflow,omitempty"`
	// Signal is the signal that each event sends to a run, with the event's data. With StartWorkflow,
	// the run is started first unless it is under way.
	Signal string `json:"signal,omitempty"`
	// RunID says where to find the run's id, in the forms of Subscription.OrderingKey. Signal needs it.
	// Without it, each event starts a run whose id is the effect id.
	RunID string `json:"run_id,omitempty"`
	// SameWorkflow makes an event fail if an open run of another workflow has its run id. It counts only with both
	// StartWorkflow and Signal. The node sets it in a new or changed target.
	SameWorkflow bool `json:"same_workflow,omitempty"`

	// Maker is the principal who set the target last. The nodes act with its current rights. If you send
	// a target back as you have read it, its maker stays. With any change, or without Maker, you become the maker.
	Maker string `json:"maker,omitempty"`
}

// IsZero reports whether the target is nil or does nothing.
func (t *Target) IsZero() bool {
	return t == nil || *t == Target{Maker: t.Maker, SameWorkflow: t.SameWorkflow}
}

func (t *Target) check() error {
	runs := t.StartWorkflow != "" || t.Signal != ""
	switch {
	case t.Push != "" && runs:
		return Errorf(CodeInvalid, "push: cannot be combined with start_workflow or signal; make a subscription for each")
	case t.Push == "" && (t.Secret != "" || t.Binary):
		return Errorf(CodeInvalid, "secret and binary: need push")
	case t.Push == "" && t.Headers != "":
		return Errorf(CodeInvalid, "headers: needs push")
	case t.Secret != "" && t.Binary:
		return Errorf(CodeInvalid, "binary: cannot be combined with a secret, because the signature would not cover the event's attributes")
	case t.RunID != "" && !runs:
		return Errorf(CodeInvalid, "run_id: needs start_workflow or signal")
	case t.Signal != "" && t.RunID == "":
		return Errorf(CodeInvalid, "signal: needs run_id, such as subject or /order/id")
	case t.Push != "":
		return checkReceiver(t.Push)
	}
	for _, name := range [...][2]string{{"start_workflow", t.StartWorkflow}, {"signal", t.Signal}} {
		if err := CheckName(name[0], name[1]); name[1] != "" && err != nil {
			return err
		}
	}
	return checkKey("run_id", t.RunID)
}

// checkReceiver also refuses URLs that would escape a right to a prefix of URLs. Its errors do not
// quote the URL, which may hold a password.
func checkReceiver(receiver string) error {
	if len(receiver) > maxURLBytes {
		return TooLarge("push: URL in bytes", int64(len(receiver)), maxURLBytes)
	}
	u, err := url.Parse(receiver)
	switch {
	case err != nil || u.Hostname() == "" || !strings.HasPrefix(receiver, "http://") && !strings.HasPrefix(receiver, "https://"):
		return Errorf(CodeInvalid, "push: must be a URL that begins with https:// or http://, such as https://billing.example.org/events")
	case strings.HasSuffix(u.Host, ":"): // as from a variable that is not set; the default port would be a guess
		return Errorf(CodeInvalid, "push: the URL has no port after the colon")
	case u.User != nil:
		return Errorf(CodeInvalid, "push: the URL has a user or a password, which every reader of the subscription would see; use a secret")
	case strings.ContainsFunc(receiver, func(r rune) bool { return r <= ' ' || r > '~' || r == '#' }):
		return Errorf(CodeInvalid, "push: the URL has a space, a # or a character that is not ASCII; percent-encode it")
	case slices.ContainsFunc(strings.Split(u.Path, "/"), leavesFolder):
		return Errorf(CodeInvalid, "push: the URL's path has .. or a backslash; write the path that it stands for")
	}
	if port, err := strconv.ParseUint(u.Port(), 10, 16); u.Port() != "" && (err != nil || port == 0) {
		return Errorf(CodeInvalid, "push: port %s is not within 1 and 65535", u.Port())
	}
	return nil
}

// leavesFolder reports whether some server takes a segment of a path for the folder above.
func leavesFolder(segment string) bool {
	name, _, _ := strings.Cut(segment, ";")
	return name == ".." || strings.Contains(segment, `\`)
}
