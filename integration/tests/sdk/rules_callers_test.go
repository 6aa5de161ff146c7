package sdk_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// A caller makes a call through one interface, in the way of a user who sets no option, and returns the error.
// name is the stream, key, subscription, run or schedule.
//
//	verb       call                                                    value
//	read       reads the stream                                        the seconds after which it gives up
//	select     reads the streams that value selects                    a prefix
//	get        reads the key                                           a bucket
//	book       commits an event with name as its id, and sets the key  a number
//	subscribe  subscribes to the stream, with a limit on its hold
//	start      starts the run, or uses the open one                    a workflow
//	update     sends the run an update with the id 7                   the update's name
//	signal     sends the signal "end" to a numbered run                the number
//	schedule   creates the schedule                                    a cron expression
//	remind     delays an event with name as its id                     a time
type caller func(t *testing.T, verb, name, value string) error

// spell returns the form of a call, in which NAME, VALUE and BASE64 (the encoded value) are filled in.
func spell(t *testing.T, forms map[string]string, verb, name, value string) string {
	t.Helper()
	form, ok := forms[verb]
	if !ok {
		t.Fatalf("the interface cannot %s, so the table of rules must name the reason", verb)
	}
	due, _ := time.Parse(time.RFC3339, value) // only remind has a time
	return strings.NewReplacer("NAME", name, "VALUE", value, "BASE64", base64.StdEncoding.EncodeToString([]byte(value)),
		"NANOSECONDS", strconv.FormatInt(due.UnixNano(), 10)).Replace(form)
}

func errorOf[T any](_ T, err error) error { return err }

func goCaller(c *client.Client) caller {
	return func(t *testing.T, verb, name, value string) error {
		ctx, e := t.Context(), event.Event{Source: "/rules", ID: name, Type: "paid"}
		number, _ := strconv.ParseUint(value, 10, 64) // only read and signal have one
		read := func(ctx context.Context, q client.Query) error {
			for _, err := range c.Read(ctx, q) {
				return err
			}
			return nil
		}
		switch verb {
		case "read":
			ctx, cancel := context.WithTimeout(ctx, time.Duration(number)*time.Second)
			defer cancel()
			return read(ctx, client.Query{Stream: name})
		case "select":
			return read(ctx, client.Query{StreamPrefixes: client.PrefixesOf(value)})
		case "get":
			return errorOf(c.ReadKey(ctx, value, name))
		case "book":
			return errorOf(c.Commit(ctx, client.AppendOp(name, event.ExpectAny, e), client.PutKeyOp("default", name, []byte(value), client.PutOptions{})))
		case "subscribe":
			return c.Subscribe(ctx, event.Subscription{Name: name, Stream: name, MaxHoldAge: time.Hour}, managers.Start{})
		case "start":
			_, _, err := c.StartRun(ctx, workflows.Start{ID: name, Type: value, Conflict: workflows.ConflictUse})
			return err
		case "update":
			return errorOf(c.UpdateRun(ctx, client.RunID{ID: name}, "7", value, nil))
		case "signal":
			return c.SignalRun(ctx, client.RunID{ID: name, Number: number}, workflows.Signal{Name: "end"})
		case "schedule":
			action := client.ScheduleAction{Stream: name, Event: event.Event{Type: "due"}}
			return errorOf(c.CreateSchedule(ctx, name, client.ScheduleSpec{Cron: value, Action: action}))
		}
		due, err := time.Parse(time.RFC3339, value)
		harness.Must(t, err)
		return errorOf(c.AppendLater(ctx, name, e, due))
	}
}

func (d sdkDriver) caller(t *testing.T, verb, name, value string) error {
	if out := d.call(t, verb, name, value); out != "" {
		return errors.New(out)
	}
	return nil
}

// The arguments of each command are separated by commas.
var commands = map[string]string{
	"select":    "events,query,--stream-prefix,VALUE",
	"get":       "kv,get,NAME,--bucket,VALUE",
	"subscribe": "subscriptions,create,NAME,--stream,NAME,--max-hold-age,1h",
	"start":     "workflow,start,VALUE,--id,NAME,--conflict,use",
	"update":    "workflow,update,NAME,VALUE,--id,7",
	"signal":    "workflow,signal,NAME/VALUE,end",
	"schedule":  "schedule,create,NAME,--cron,VALUE,--type,due",
	"remind":    "events,append,--stream,NAME,--type,due,--id,NAME,--deliver-at,VALUE",
}

func commandCaller(node *cluster.Node) caller {
	return func(t *testing.T, verb, name, value string) error {
		if out := harness.Edri(t, node.URL(), nil, strings.Split(spell(t, commands, verb, name, value), ",")...); out.Code != 0 {
			return errors.New(out.Stderr)
		}
		return nil
	}
}

var consoleRequests = map[string]string{
	"get":    "GET /console/key?key=NAME&bucket=VALUE",
	"signal": "POST /console/do/run.signal run=NAME/VALUE&name=end&once=NAME",
}

func consoleCaller(node *cluster.Node) caller {
	return func(t *testing.T, verb, name, value string) error {
		return sendHTTP(t, node.URL(), spell(t, consoleRequests, verb, name, value), "application/x-www-form-urlencoded")
	}
}

// sendHTTP sends "METHOD PATH BODY". A status of 400 or more is an error.
func sendHTTP(t *testing.T, server, request, contentType string) error {
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	r, err := http.NewRequestWithContext(harness.Within(t, time.Minute), method, server+path, strings.NewReader(body))
	harness.Must(t, err)
	r.Header.Set("Content-Type", contentType)
	response, err := http.DefaultClient.Do(r)
	harness.Must(t, err)
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("%s: %s", response.Status, html.UnescapeString(string(answer)))
	}
	return err
}

const ruleSite = `routes:
  GET /select: {from: {stream: query stream}, with: {found: "events {stream}"}}
`

func gatewayCaller(t *testing.T, c *cluster.Cluster) caller {
	dir := t.TempDir()
	harness.Must(t, os.WriteFile(filepath.Join(dir, "site.yaml"), []byte(ruleSite), 0o600))
	gateway := harness.RunGateway(t, c, dir)
	return func(t *testing.T, verb, name, value string) error {
		return sendHTTP(t, gateway, spell(t, map[string]string{"select": "GET /select?stream=VALUE"}, verb, name, value), "")
	}
}

// The data of an event for rules_worker.py.
var workerTasks = map[string]string{
	"get":    `{"bucket": "VALUE", "key": "NAME"}`,
	"start":  `{"start": [{"workflow": "VALUE", "id": "NAME", "signal": {"name": "hello"}}]}`,
	"remind": `{"append": [{"stream": "NAME", "at": "VALUE", "event": {"type": "due", "id": "NAME"}}]}`,
}

// workerCaller gives a task to the worker of a subscription, whose events have its name as their type.
// A dead letter is an error.
func workerCaller(c *client.Client, subscription string) caller {
	return func(t *testing.T, verb, name, value string) error {
		ctx := harness.Within(t, time.Minute)
		task := event.Event{Source: "/rules", ID: rand.Text(), Type: subscription, DataContentType: "application/json"}
		task.Data = []byte(spell(t, workerTasks, verb, name, value))
		appended, err := c.Append(ctx, subscription, event.ExpectAny, task)
		harness.Must(t, err)
		harness.Must(t, errorOf(c.WaitHandled(ctx, subscription, appended.Position)))
		for letter, err := range c.DeadLetters(ctx, subscription, client.Linearizable) {
			harness.Must(t, err)
			if letter.Position == appended.Position {
				return errors.New(letter.Attempts[0].Reason)
			}
		}
		return nil
	}
}

// The procedure of each call, and its message in JSON.
var procedureCalls = map[string]string{
	"read": `Events/Read {"stream": "NAME"}`,
	"get":  `Keys/Get {"bucket": "VALUE", "key": "NAME"}`,
	"book": `Events/Commit {"ops": [{"append": {"stream": "NAME", "event": {"specVersion": "1.0", "source": "/rules", "id": "NAME", "type": "paid"}}},
		{"putKey": {"bucket": "default", "key": "NAME", "value": "BASE64"}}]}`,
	"subscribe": `Subscriptions/Create {"name": "NAME", "config": {"stream": "NAME", "maxHoldAge": "3600000000000"}}`,
	"start":     `Workflows/Start {"id": "NAME", "type": "VALUE", "conflict": "USE"}`,
	"update":    `Workflows/Update {"id": "NAME", "updateId": "7", "name": "VALUE"}`,
	"schedule": `Schedules/Create {"name": "NAME", "spec": {"cron": "VALUE",
		"action": {"append": {"stream": "NAME", "event": {"specVersion": "1.0", "source": "/rules", "type": "due"}}}}}`,
	"remind": `Schedules/AppendLater {"stream": "NAME", "at": "NANOSECONDS",
		"event": {"specVersion": "1.0", "source": "/rules", "id": "NAME", "type": "due"}}`,
}

func httpCaller(node *cluster.Node) caller {
	return func(t *testing.T, verb, name, value string) error {
		switch verb {
		case "read":
			return sendHTTP(t, node.URL(), "GET /v1/events?stream="+name, "")
		case "select":
			return sendHTTP(t, node.URL(), "GET /v1/events?stream_prefix="+value, "")
		}
		return sendHTTP(t, node.URL(), "POST /edri.v1."+spell(t, procedureCalls, verb, name, value), "application/json")
	}
}

func grpcCaller(t *testing.T, node *cluster.Node) caller {
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(transport.CloseIdleConnections)
	return func(t *testing.T, verb, name, value string) error {
		procedure, text, _ := strings.Cut(spell(t, procedureCalls, verb, name, value), " ")
		method, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName("edri.v1." + strings.ReplaceAll(procedure, "/", ".")))
		harness.Must(t, err)
		message := dynamicpb.NewMessage(method.(protoreflect.MethodDescriptor).Input())
		harness.Must(t, protojson.Unmarshal([]byte(text), message))
		encoded, err := proto.Marshal(message)
		harness.Must(t, err)
		frame := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(encoded))), encoded...)
		r, err := http.NewRequestWithContext(harness.Within(t, time.Minute), http.MethodPost, node.URL()+"/edri.v1."+procedure, bytes.NewReader(frame))
		harness.Must(t, err)
		r.Header.Set("Content-Type", "application/grpc")
		response, err := transport.RoundTrip(r)
		harness.Must(t, err)
		defer response.Body.Close()
		harness.Must(t, errorOf(io.Copy(io.Discard, response.Body)))
		outcome := func(field string) string { return response.Header.Get(field) + response.Trailer.Get(field) }
		if outcome("Grpc-Status") == "0" {
			return nil
		}
		reason, err := url.PathUnescape(outcome("Grpc-Message"))
		harness.Must(t, err)
		return errors.New(reason)
	}
}
