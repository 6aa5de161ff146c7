package reading

import (
	"cmp"
	"encoding/base64"
	"math"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/runevents"
)

// A read must not pass over events that its reader could see a moment ago. So it fails when the reader loses a
// permission that matters to it. Its cursor lists these permissions, because the read may go on in another call:
//
//	CURSOR.~RIGHTS    RIGHTS is base64url of lines, each with a letter of rightKinds and a name
//
// A position lists no permissions, and a cursor may lack some. So a forward read that resumes is also denied if its
// principal has lost such a permission after that place, and still lacks it. A read that began without the permission
// has accepted that loss. Its cursor then has a line with acceptedLetter and the position of the loss.
//
// No check depends on events. So a denial reveals nothing, and a forged list can only deny its sender.
const (
	rightsMark = filter.RightsMark // begins like the findings of a search, which older nodes cut off
	// maxListedBytes keeps a cursor small enough for a URL or a header. Further permissions are not listed.
	maxListedBytes = 2000
	acceptedLetter = 'a'
)

// AllLosses accepts every permission that a reader has lost before its read begins.
const AllLosses = event.Position(math.MaxUint64)

var rightKinds = map[byte]core.Right{
	's': {Verb: core.Read, Object: core.Streams},
	'r': {Verb: core.Read, Object: core.Workflows},
	'w': {Verb: core.Work, Object: core.Workflows},
}

// reliance has the permissions on which a read relies.
type reliance struct {
	patterns []string // select the streams whose permissions matter; none: rights never changes
	skipsOwn bool     // the read selects none of edri's own events
	unlisted bool     // the cursor does not list the permissions

	// asked is the position after which the reader wants the stream of a hidden or unknown run. The scan begins later if
	// that stream was purged, which a denial must not reveal.
	asked    event.Position
	accepted event.Position // of the latest loss after the read's start that the read does without; 0: none

	checked auth.EventRights // the reader's rights at the last update
	rights  []core.Right
	suffix  string // of the cursor
}

// relianceOf returns the reliance of a read. For the read of one stream, restrictRead completes it.
func relianceOf(request *edriv1.ReadRequest) (r reliance) {
	if request.Stream != "" {
		_, ofRun := runevents.RunID(request.Stream)
		return reliance{unlisted: !ofRun} // each call checks the permission on any other stream
	}
	for _, prefix := range request.StreamPrefixes {
		if pattern := access.Intersect(prefix+"*", request.StreamPrefix+"*"); pattern != "" {
			r.patterns = append(r.patterns, pattern)
		}
	}
	if len(request.StreamPrefixes) == 0 {
		r.patterns = []string{request.StreamPrefix + "*"}
	}
	types := slices.Clone(request.Types)
	if request.Type != "" {
		types = append(types, request.Type)
	}
	mayBeOwn := func(pattern string) bool { return access.Intersect(pattern, event.OwnTypePrefix+"*") != "" }
	r.skipsOwn = request.HideOwn || !mayBeOwn(request.TypePrefix+"*") || len(types) > 0 && !slices.ContainsFunc(types, mayBeOwn)
	return r
}

// listsRights reports whether a read's cursors may list permissions.
func listsRights(s *backend.Service, request *edriv1.ReadRequest) bool {
	v := s.Config.Node.View()
	defer v.Close()
	return request.Where == "" || v.Feature >= feature.RightsInSearchCursors
}

// fix makes the read rely on one permission.
func (r *reliance) fix(right core.Right) { r.rights = []core.Right{right} }

// onAllWorkflows completes the reliance for the stream of a run that is hidden or unknown. The reader must not learn
// which of the two it is, so every permission that could show such a run matters.
func (r *reliance) onAllWorkflows(s *backend.Service, request *edriv1.ReadRequest) error {
	r.patterns = []string{event.RunStreamPrefix + "*"}
	if !strings.HasPrefix(request.Stream, event.RunStreamPrefix) {
		r.patterns = append(r.patterns, request.Stream)
	}
	r.asked = event.Position(max(request.From, 1) - 1)
	if request.Cursor == "" {
		return nil
	}
	looked, err := reached(s, request.Cursor)
	r.asked = max(r.asked, looked)
	return err
}

// update makes the read rely on all that the reader may see now.
func (r *reliance) update(now auth.EventRights) {
	r.checked = now
	if len(r.patterns) > 0 {
		r.rights = r.among(now.Readable)
	}
	if !r.unlisted {
		r.suffix = listedRights{r.rights, r.accepted}.encode()
	}
}

// among returns the reader's permissions that matter to the read.
func (r *reliance) among(readable func(pattern string) []core.Right) (rights []core.Right) {
	for _, pattern := range r.patterns {
		rights = append(rights, readable(pattern)...)
	}
	if r.skipsOwn {
		return slices.DeleteFunc(rights, showsOnlyOwn)
	}
	return rights
}

// beginRelying gives a new scan its reliance. It denies the read if the reader lacks a permission that the cursor lists,
// or one that it has lost after both the read's start and the accepted losses.
func (s *Scan) beginRelying(r reliance, now auth.EventRights, listed listedRights) error {
	denied := now.Require(listed.rights)
	after := s.Looked
	if s.Query.Stream != "" && len(r.patterns) > 0 && !s.Query.Reverse {
		after = r.asked
	}
	if len(r.patterns) > 0 && !s.Query.Reverse {
		for position, former := range s.Reader.FormerRights(after) {
			if err := now.Require(r.among(former.Readable)); err != nil {
				r.accepted = position
				if position > listed.accepted {
					denied = cmp.Or(denied, err)
				}
				break // the others are older
			}
		}
	}
	r.update(now)
	s.reliance = r
	if denied == nil {
		return nil
	}
	s.Looked = after
	return s.Reader.ExplainDenial(event.Errorf(event.CodeDenied, "%s, or do without these events and use the cursor %s", event.AsError(denied).Message, s.Cursor()))
}

// AcceptedAfter returns the accepted loss with which BeginScanAccepting continues this read after a position.
func (s *Scan) AcceptedAfter(p event.Position) event.Position {
	if s.reliance.accepted <= p {
		return 0
	}
	return s.reliance.accepted
}

// showsOnlyOwn reports whether a permission covers only streams in which all events are edri's own.
func showsOnlyOwn(right core.Right) bool {
	return right.Object == core.Workflows || strings.HasPrefix(right.Name, event.KeyStreamPrefix) ||
		strings.HasPrefix(right.Name, event.RunStreamPrefix) || strings.HasPrefix(right.Name, "edri/")
}

// checkRights returns the reader's present rights. It fails if they lack a permission on which the read relies.
func (s *Scan) checkRights() (auth.EventRights, error) {
	now := s.Reader.EventRights()
	if err := now.Require(s.Required); err != nil {
		return now, s.Reader.ExplainDenial(err)
	}
	if now.Same(s.reliance.checked) {
		return now, nil
	}
	if err := now.Require(s.reliance.rights); err != nil {
		return now, s.Reader.ExplainDenial(err)
	}
	s.reliance.update(now)
	return now, nil
}

// admit checks a read's prefix. It returns the request without the permissions in its cursor, and these.
func admit(reader auth.Caller, rights auth.EventRights, request *edriv1.ReadRequest) (*edriv1.ReadRequest, listedRights, error) {
	if pattern := request.StreamPrefix + "*"; request.Stream == "" && request.StreamPrefix != "" && rights.HidesAll(pattern) {
		lacked := core.Right{Verb: core.Read, Object: core.Streams, Name: pattern}.LackedBy(reader.Principal, auth.NoGrants{}.Allows)
		return nil, listedRights{}, reader.ExplainDenial(lacked)
	}
	cursor, list, found := strings.Cut(request.Cursor, rightsMark)
	if !found {
		return request, listedRights{}, nil
	}
	listed, valid := decodeRights(list)
	if !valid {
		return nil, listed, event.Errorf(event.CodeInvalid, "cursor %.100q: is none that a server gave out", request.Cursor)
	}
	request = proto.CloneOf(request)
	request.Cursor = cursor
	return request, listed, nil
}

// listedRights is the part of a cursor that describes its reader's permissions.
type listedRights struct {
	rights   []core.Right
	accepted event.Position // the read does without the permissions that were lost up to here
}

func (l listedRights) encode() string {
	var lines []byte
	if l.accepted != 0 {
		lines = append(strconv.AppendUint([]byte{acceptedLetter}, uint64(l.accepted), 10), '\n')
	}
	for _, right := range l.rights {
		for letter, kind := range rightKinds {
			if kind.Verb == right.Verb && kind.Object == right.Object && len(lines)+len(right.Name) < maxListedBytes {
				lines = append(append(append(lines, letter), right.Name...), '\n')
			}
		}
	}
	if len(lines) == 0 {
		return ""
	}
	return rightsMark + base64.RawURLEncoding.EncodeToString(lines)
}

func decodeRights(list string) (l listedRights, valid bool) {
	lines, err := base64.RawURLEncoding.DecodeString(list)
	if err != nil {
		return l, false
	}
	for line := range strings.Lines(string(lines)) {
		right, known := rightKinds[line[0]]
		name, whole := strings.CutSuffix(line[1:], "\n")
		position, err := strconv.ParseUint(name, 10, 64)
		switch {
		case whole && known:
			right.Name = name
			l.rights = append(l.rights, right)
		case whole && line[0] == acceptedLetter && err == nil:
			l.accepted = event.Position(position)
		default:
			return l, false
		}
	}
	return l, true
}
