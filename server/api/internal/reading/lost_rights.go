package reading

import (
	"encoding/base64"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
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
// No check depends on events. So a denial reveals nothing, and a forged list can only deny its sender.
const (
	rightsMark = ".~" // begins like the findings of a search, which older nodes cut off
	// maxListedBytes keeps a cursor small enough for a URL or a header. Further permissions are not listed.
	maxListedBytes = 2000
)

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
func listsRights(s *backend.Service, reader auth.Caller, request *edriv1.ReadRequest) bool {
	if reader.Unchecked() || reader.Principal == auth.Anonymous && reader.Grants() == nil {
		return false // the cursors of an open cluster stay valid when its programs get roles
	}
	v := s.Config.Node.View()
	defer v.Close()
	return request.Where == "" || v.Feature >= feature.RightsInSearchCursors
}

// fix makes the read rely on one permission.
func (r *reliance) fix(right core.Right) { r.rights = []core.Right{right} }

// update makes the read rely on all that the reader may see now.
func (r *reliance) update(now auth.EventRights) {
	r.checked = now
	if len(r.patterns) > 0 {
		r.rights = nil
	}
	for _, pattern := range r.patterns {
		r.rights = append(r.rights, now.Readable(pattern)...)
	}
	if r.skipsOwn {
		r.rights = slices.DeleteFunc(r.rights, showsOnlyOwn)
	}
	if !r.unlisted {
		r.suffix = encodeRights(r.rights)
	}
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

// admit checks a read's prefix and the permissions in its cursor. It returns the request without these permissions.
func admit(reader auth.Caller, rights auth.EventRights, request *edriv1.ReadRequest) (*edriv1.ReadRequest, error) {
	if pattern := request.StreamPrefix + "*"; request.Stream == "" && request.StreamPrefix != "" && rights.HidesAll(pattern) {
		return nil, reader.ExplainDenial(core.Right{Verb: core.Read, Object: core.Streams, Name: pattern}.LackedBy(reader.Principal, auth.NoGrants{}.Allows))
	}
	cursor, list, found := strings.Cut(request.Cursor, rightsMark)
	if !found {
		return request, nil
	}
	listed, err := decodeRights(list)
	if err != nil {
		return nil, err
	}
	if err := rights.Require(listed); err != nil {
		return nil, reader.ExplainDenial(event.Errorf(event.CodeDenied, "%s, or do without these events and use the cursor %s", event.AsError(err).Message, cursor))
	}
	request = proto.CloneOf(request)
	request.Cursor = cursor
	return request, nil
}

func encodeRights(rights []core.Right) string {
	var lines []byte
	for _, right := range rights {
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

func decodeRights(list string) (rights []core.Right, _ error) {
	invalid := event.Errorf(event.CodeInvalid, "cursor: is none that a server gave out")
	lines, err := base64.RawURLEncoding.DecodeString(list)
	if err != nil {
		return nil, invalid
	}
	for line := range strings.Lines(string(lines)) {
		right, known := rightKinds[line[0]]
		name, whole := strings.CutSuffix(line[1:], "\n")
		if !known || !whole {
			return nil, invalid
		}
		right.Name = name
		rights = append(rights, right)
	}
	return rights, nil
}
