package server

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/config"
)

// allowed has the rights of the ready-made roles. Each role has those of the roles before it, too. Lines
// are services with their procedures, operations of commits, and paths.
var allowed = []struct{ role, follows, may string }{
	{role: "nobody", may: `
		Inspect: WhoAmI
		Paths: GET/livez GET/readyz`},
	{role: "any", follows: "nobody", may: `
		Events: Read Tail Get ListStreams ListProducers
		Cluster: Status
		Archive: Status
		Failover: AwaitLoss
		Inspect: Rates CountRuns Story
		Repairs: ListFailures
		Requests: Attach
		Subscriptions: List
		Keys: ListBuckets
		Schedules: List Preview
		Delayed: List
		Losses: List
		Workflows: ListDefinitions ListVersions List
		Types: List
		Links: List
		Queues: List
		Blobs: List GetUsage
		Tunnels: List
		Op: open_session close_session
		Paths: / GET/v1/events GET/v1/events/{position}`},
	{role: access.Reader, follows: "any", may: `
		Subscriptions: Get ListDead Wait
		Keys: GetBucket Get GetMany GetStream List History Watch
		Schedules: Get
		Types: Get
		Links: Get
		Deletions: LinkBacklog
		Queues: Get
		Blobs: Read
		Paths: GET/v1/blobs/{path...}
		Workflows: Get Query Wait WaitMany
		Tunnels: Get
		Op: compare_key check_stream`},
	{role: access.Writer, follows: access.Reader, may: `
		Events: Commit CommitStream DeleteProducer
		Commits: CommitMany
		Requests: Send Call CallStream
		Files: Offer
		Keys: Put Delete Transact
		Blobs: Begin Write Finish Abort Delete
		Paths: PUT/v1/blobs/{path...} POST/v1/blobs/{path...} DELETE/v1/blobs/{path...}
		Schedules: AppendLater CancelLater
		Workflows: Start Signal Update
		Op: append open_producer delete_producer send_request respond put_key delete_key key_transaction
		Op: once append_later cancel_later start_run signal_run update_run
		Tunnels: Open Connect Write
		Op: open_tunnel write_tunnel
		Paths: POST/v1/events`},
	{role: access.Worker, follows: access.Writer, may: `
		Subscriptions: Create Update Delete Pause Seek Redrive Dismiss Deliver Fetch Extend
		Losses: DismissOfSubscription
		Op: dismiss_subscription_losses
		Keys: CreateBucket UpdateBucket DeleteBucket
		Types: Apply
		Files: Read
		Schedules: Create Update Delete Pause Trigger Backfill StopBackfill
		Workflows: Define SetVersion Answer MoveRuns Cancel Terminate Pause Retry Complete Reset Delete Work
		Repairs: Preview
		Op: create_subscription update_subscription delete_subscription pause_subscription seek_subscription
		Op: change_pending retry_step dismiss_run dismiss_forgotten_failures start_bulk_repair stop_bulk_repair
		Op: redrive dismiss settle claim_request create_bucket update_bucket delete_bucket
		Queues: Set Pause Delete
		Op: set_queue declare_queue reset_queue pause_queue delete_queue
		Tunnels: Attach Close
		TunnelOutput: Read
		Op: attach_tunnel close_tunnel
		Op: create_schedule update_schedule delete_schedule pause_schedule trigger_schedule backfill_schedule stop_backfill
		Op: define_workflow set_workflow_version answer_changes advance_run complete_step
		Op: cancel_run terminate_run pause_run retry_run reset_run delete_run`},
	{role: access.Operator, follows: "any", may: `
		Cluster: RemoveMember ReplaceMember Resume GetRetention SetRetention SetRetentionRule PurgeStream Erase
		Archive: Set Resume
		Blobs: SetQuota
		Deletions: Preview
		Paths: GET/metrics /debug/pprof/ /debug/pprof/cmdline /debug/pprof/profile /debug/pprof/symbol /debug/pprof/trace`},
	{role: access.Backup, follows: "any", may: `
		Admin: Backup`},
	{role: access.OnCall, follows: "any"}, // and onCall
	{role: access.Link, follows: "any", may: `
		Links: Greet Pull Push
		Op: receive withdraw_request`}, // and overLinks
	{role: access.Admin, may: `
		Links: Create Update Pause Resume Skip Delete
		Losses: DismissOfLink
		Op: dismiss_link_losses
		People: Lock
		Owners: Show Erase GetErasure
		Access: SetRole DeleteRole BindRole UnbindRole AddToken DeleteToken RevokeKey RestoreKey List`},
}

// onCall has the rights of people on call, which are some of several other roles'.
const onCall = `
	Op: check_stream
	Subscriptions: Get ListDead Wait Pause Seek Redrive Dismiss
	Schedules: Get Pause Trigger Backfill StopBackfill
	Types: Get
	Links: Get Pause Resume Skip
	Deletions: LinkBacklog
	Losses: DismissOfSubscription DismissOfLink
	Op: dismiss_subscription_losses dismiss_link_losses
	Queues: Get Pause
	Op: pause_queue
	Workflows: Get Query Wait WaitMany SetVersion Answer MoveRuns Cancel Terminate Pause Retry Complete Reset Delete
	Repairs: Preview
	Tunnels: Get Close
	Op: close_tunnel change_pending retry_step dismiss_run dismiss_forgotten_failures start_bulk_repair stop_bulk_repair
	Op: pause_subscription seek_subscription redrive dismiss pause_schedule trigger_schedule backfill_schedule stop_backfill
	Op: set_workflow_version answer_changes complete_step cancel_run terminate_run pause_run retry_run reset_run delete_run
	Paths: GET/metrics`

// overLinks has the rights that the other side of a link shares with writers.
const overLinks = `
	Op: check_stream
	Tunnels: Open Connect Write Get
	Op: open_tunnel write_tunnel
	Events: Commit CommitStream
	Commits: CommitMany
	Requests: Send Call CallStream
	Files: Offer
	Schedules: AppendLater CancelLater
	Op: append once send_request respond claim_request append_later cancel_later
	Paths: POST/v1/events`

// walked are the rows of the table: who may do each thing.
func walked(t *testing.T) (may map[string][]string) {
	may = map[string][]string{}
	for _, row := range allowed {
		for line := range strings.Lines(strings.TrimSpace(row.may)) {
			kind, names, _ := strings.Cut(strings.TrimSpace(line), ": ")
			for _, name := range strings.Fields(names) {
				if may[kind+"."+name] != nil {
					t.Errorf("%s.%s is in the table twice", kind, name)
				}
				who := []string{row.role, access.Admin}
				for i := 0; i < len(allowed); i++ { // rows stand behind those that they follow
					if slices.Contains(who, allowed[i].follows) && !slices.Contains(who, allowed[i].role) {
						who = append(who, allowed[i].role)
					}
				}
				may[kind+"."+name] = who
			}
		}
	}
	for role, more := range map[string]string{access.OnCall: onCall, access.Link: overLinks} {
		for line := range strings.Lines(strings.TrimSpace(more)) {
			kind, names, _ := strings.Cut(strings.TrimSpace(line), ": ")
			for _, name := range strings.Fields(names) {
				may[kind+"."+name] = append(may[kind+"."+name], role)
			}
		}
	}
	return may
}

// gate is a node that serves only callers with a token.
type gate struct {
	*testing.T
	running
	ctx    context.Context
	http   *http.Client
	tokens map[string]string // by the name of the token
	admin  *client.Client
	tls    func() (*tls.Config, error) // of its clients; nil: none
	tunnel string                      // the id that stands for TUNNEL in messages
}

func newGate(t *testing.T) *gate {
	t.Helper()
	return newGateOf(t, single(t))
}

func newGateOf(t *testing.T, cfg config.Config) *gate {
	t.Helper()
	g := &gate{T: t, running: start(t, cfg), http: plainHTTP2(t), tokens: map[string]string{}}
	g.awaitReady(t)
	var cancel context.CancelFunc
	g.ctx, cancel = context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	g.admin = g.as("")
	g.bind(access.Admin, access.Admin)
	g.admin = g.as(access.Admin)
	if err := g.admin.UnbindRole(g.ctx, access.Anonymous, access.Admin); err != nil {
		t.Fatal(err)
	}
	return g
}

// bind makes a token whose principal has a role.
func (g *gate) bind(name string, roles ...string) {
	g.Helper()
	token, err := g.admin.CreateToken(g.ctx, name, time.Time{})
	if err != nil {
		g.Fatal(err)
	}
	g.tokens[name] = token
	for _, role := range roles {
		if err := g.admin.BindRole(g.ctx, "token/"+name, role); err != nil {
			g.Fatal(err)
		}
	}
}

// as returns a client with a token; "": without.
func (g *gate) as(name string) *client.Client {
	g.Helper()
	config := client.Config{Servers: []string{g.URL()}, GiveUpAfter: 10 * time.Second, TLS: g.tls}
	if name != "" {
		token := g.tokens[name]
		config.Token = func(context.Context) (string, error) { return token, nil }
	}
	c, err := client.New(config)
	if err != nil {
		g.Fatal(err)
	}
	g.Cleanup(func() { _ = c.Close() })
	return c
}

// send sends a request with the token of a name, and returns the answer: of a stream its first
// message.
func (g *gate) send(ctx context.Context, as, method, path, contentType string, body []byte) (status int, answer string) {
	g.Helper()
	var sent io.Reader = bytes.NewReader(body)
	if strings.HasSuffix(path, "/WaitMany") { // it ends with the request
		open, _ := io.Pipe()
		sent = struct {
			io.Reader
			io.Closer
		}{io.MultiReader(sent, open), open}
	}
	request, err := http.NewRequestWithContext(ctx, method, g.URL()+path, sent)
	if err != nil {
		g.Fatal(err)
	}
	request.Header.Set("Content-Type", contentType)
	if token := g.tokens[as]; token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := g.http.Do(request)
	if g.ctx.Err() != nil {
		g.Fatalf("%s as %s: no answer", path, as)
	}
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	whole := io.Reader(response.Body)
	var head [5]byte // of a stream's message: flags and length
	if strings.HasPrefix(contentType, "application/connect+") {
		if _, err := io.ReadFull(response.Body, head[:]); err != nil {
			return response.StatusCode, err.Error()
		}
		whole = io.LimitReader(whole, int64(binary.BigEndian.Uint32(head[1:])))
	}
	text, err := io.ReadAll(whole)
	if err != nil {
		return response.StatusCode, err.Error()
	}
	return response.StatusCode, string(text)
}

var errorCode = regexp.MustCompile(`"code": ?"(\w+)"|"type\W+edri\.(\w+)`)

// call sends a message to a procedure, and returns the code of the first error in the answer.
func (g *gate) call(as string, method protoreflect.MethodDescriptor, message string) (code, answer string) {
	g.Helper()
	contentType, body := "application/json", []byte(strings.ReplaceAll(message, "TUNNEL", g.tunnel))
	if method.IsStreamingClient() || method.IsStreamingServer() {
		contentType = "application/connect+json"
		body = append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body))), body...)
	}
	path := "/" + string(method.Parent().FullName()) + "/" + string(method.Name())
	_, answer = g.send(g.ctx, as, http.MethodPost, path, contentType, body)
	if found := errorCode.FindStringSubmatch(answer); found != nil {
		code = found[1] + found[2]
	}
	return code, answer
}

// ask is call for a procedure by its name, such as Events/Commit.
func (g *gate) ask(as, procedure, message string) (code, answer string) {
	g.Helper()
	service, method, _ := strings.Cut(procedure, "/")
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName("edri.v1." + service + "." + method))
	if err != nil {
		g.Fatal(err)
	}
	return g.call(as, found.(protoreflect.MethodDescriptor), message)
}

// want compares an answer with the table.
func (g *gate) want(may []string, role, what, code, answer string) {
	g.Helper()
	// Runs are hidden: their ids can be guessed.
	switch denied := code == "permission_denied" || code == "denied" || strings.Contains(answer, "there is no run r"); {
	case denied == slices.Contains(may, role):
		g.Errorf("%s as %s: the answer is %s, the table lets in %q", what, role, answer, may)
	case slices.Contains([]string{"invalid_argument", "invalid", "unimplemented", "internal", "unknown", "unauthenticated"}, code):
		g.Errorf("%s as %s: nobody checked its rights, for the answer is %s", what, role, answer)
	}
}

// Whatever is added to the schema, to the operations or to the paths needs a place in the table.
func TestEachRoleMayDoWhatTheTableSays(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	may := walked(t)
	for _, role := range []string{access.Backup, access.Operator, access.Reader, access.Writer, access.Link, access.OnCall, access.Worker} {
		g.bind(role, role)
	}
	g.bind("nobody")
	g.endedTunnel()
	var methods []protoreflect.MethodDescriptor
	protoregistry.GlobalFiles.RangeFilesByPackage("edri.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			for j := range file.Services().Get(i).Methods().Len() {
				methods = append(methods, file.Services().Get(i).Methods().Get(j))
			}
		}
		return true
	})
	operations := (&edriv1.Op{}).ProtoReflect().Descriptor().Fields()
	paths := pathsOf(t)
	seen := map[string]bool{}
	// Those who may change something come last.
	for _, role := range []string{"nobody", access.Backup, access.Operator, access.Reader, access.Writer, access.Link, access.OnCall, access.Worker, access.Admin} {
		g.endedRun()
		for i := range operations.Len() {
			name := "Op." + string(operations.Get(i).Name())
			seen[name] = true
			code, answer := g.commit(role, sampleOp(operations.Get(i)))
			g.want(may[name], role, name, code, answer)
		}
		for _, method := range methods {
			name := string(method.Parent().Name()) + "." + string(method.Name())
			seen[name] = true
			code, answer := g.call(role, method, sample(method.Input().Name()))
			g.want(may[name], role, name, code, answer)
		}
		for _, path := range paths {
			name := "Paths." + strings.Replace(path, " ", "", 1)
			seen[name] = true
			code, answer := g.visit(role, path, slices.Contains(may[name], role))
			g.want(may[name], role, name, code, answer)
		}
	}
	for name := range seen {
		if may[name] == nil {
			t.Errorf("the table lacks %s", name)
		}
	}
	for name := range may {
		if !seen[name] {
			t.Errorf("the table has %s, which does not exist", name)
		}
	}
}

// sampleOp is an operation in JSON, with another if it needs one.
func sampleOp(field protoreflect.FieldDescriptor) string {
	if field.Name() == "once" {
		fields := field.ContainingMessage().Fields()
		return `{"once":{"key":"k"}},` + sampleOp(fields.ByName("append"))
	}
	return `{"` + field.JSONName() + `":` + sample(field.Name(), field.Message().Name()) + `}`
}

// commit sends operations whose rights are checked, but which are never executed: the commit is of
// another epoch.
func (g *gate) commit(as string, ops ...string) (code, answer string) {
	g.Helper()
	session := ""
	if strings.Contains(ops[0], "closeSession") {
		session = `"session":99,"sequence":1,`
	}
	return g.ask(as, "Events/Commit", `{"epoch":"AQEBAQEBAQEBAQEBAQEBAQ==",`+session+`"ops":[`+strings.Join(ops, ",")+`]}`)
}

// endedRun makes the run that the samples name: calls that wait for it end at once.
func (g *gate) endedRun() {
	g.Helper()
	g.ask(access.Admin, "Workflows/Define", `{"name":"w","version":1}`)
	g.ask(access.Admin, "Workflows/Start", `{"id":"r","type":"w","version":1,"reuse":"NEVER"}`)
	g.ask(access.Admin, "Workflows/Terminate", `{"id":"r"}`)
}

// endedTunnel makes the tunnel that the samples name.
func (g *gate) endedTunnel() {
	g.Helper()
	g.must(access.Admin, "Subscriptions/Create", `{"name":"tunnels","start":{"now":true}}`)
	g.tunnel = regexp.MustCompile(`"id": ?"(\d+)"`).FindStringSubmatch(g.must(access.Admin, "Tunnels/Open", sample("OpenTunnelRequest")))[1]
	g.must(access.Admin, "Tunnels/Close", sample("CloseTunnel"))
}

// pathsOf finds the paths of the HTTP interface in the sources that mount them.
func pathsOf(t *testing.T) (paths []string) {
	t.Helper()
	var files []string
	for _, folder := range []string{"", "internal/*/", "internal/services/*/"} {
		found, err := filepath.Glob("api/" + folder + "*.go")
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, found...)
	}
	mounted := regexp.MustCompile(`"([A-Z]+ /[^"]*)"|Handle(?:Func)?\("(/[^"]*)"`)
	for _, file := range append(files, "http.go") {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range mounted.FindAllSubmatch(text, -1) {
			if path := string(found[1]) + string(found[2]); !slices.Contains(paths, path) {
				paths = append(paths, path)
			}
		}
	}
	return paths
}

// visit asks for a path of the HTTP interface.
func (g *gate) visit(role, pattern string, may bool) (code, answer string) {
	g.Helper()
	method, path, found := strings.Cut(pattern, " ")
	if !found {
		method, path = http.MethodGet, pattern
	}
	if path == "/" { // the pattern of all other paths; / itself leads to the console's login
		path = "/other"
	}
	ctx := g.ctx
	if may && path == "/debug/pprof/profile" { // it takes a second at least
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, 100*time.Millisecond)
		defer cancel()
	}
	path = strings.NewReplacer("{position}", "1", "{path...}", "b/"+strings.Repeat("0", 64)+"?ttl=1h", "trace", "trace?seconds=0.01").Replace(path)
	status, answer := g.send(ctx, role, method, path, "application/cloudevents+json",
		[]byte(`{"specversion":"1.0","id":"1","source":"/s","type":"t"}`))
	return map[int]string{http.StatusForbidden: "denied", http.StatusUnauthorized: "unauthenticated", http.StatusBadRequest: "invalid"}[status], answer
}
