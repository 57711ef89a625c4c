package upstream

import (
	"bytes"
	"errors"
	"fmt"
	"log"
	"math"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apiserver/pkg/endpoints/request"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
	"stopgap.dev/sandbox/internal/cluster/storage"
	"stopgap.dev/sandbox/internal/host/lockstep"
)

const (
	always = 1
	never  = math.MaxInt
)

var (
	client          *Client
	initial         storage.Contents
	initialRevision int64
	epoch           = time.Unix(1_800_000_000, 0)
)

// TestMain starts a server on the virtual clock, without which nothing is remembered.
func TestMain(m *testing.M) {
	world, err := lockstep.Open(os.Getenv("STOPGAP_TRACER"), false)
	if err != nil {
		log.Fatalf("STOPGAP_TRACER must name a build of //try/tracer that works here: %v", err)
	}
	world.Set(epoch)
	client = &Client{World: world}
	var options apiserver.Options
	client.Hook(&options)
	server, stop, err := apiservertest.Launch(options)
	if err != nil {
		log.Fatal(err)
	}
	defer stop()
	client.Server = server
	if err := client.Normalize(); err != nil {
		log.Panic(err)
	}
	initial, initialRevision = server.Storage.Contents()
	m.Run()
}

// beginRun restores the initial state, and checks one in period of the remembered results from then on.
func beginRun(t *testing.T, period int) {
	t.Helper()
	if err := client.Server.Restore(initial, initialRevision); err != nil {
		t.Fatal(err)
	}
	client.World.Set(epoch)
	client.Begin(1)
	client.audit = audit{period: period}
}

func beginFirstRun(t *testing.T, period int) {
	t.Helper()
	client.memo = memo{}
	beginRun(t, period)
}

const configMaps = "/api/v1/namespaces/default/configmaps"

func do(method, uri, body, subject, name, accept string) *Response {
	header := http.Header{"Content-Type": {"application/json"}, "Accept": {accept}}
	return client.Do(&Request{
		Method: method, URI: uri, Header: header, Body: []byte(body), Subject: subject, Name: name,
	})
}

func create(name string) *Response {
	body := fmt.Sprintf(`{"metadata":{"name":%q},"data":{"colour":"blue"}}`, name)
	return do(http.MethodPost, configMaps, body, "/ConfigMap", "default/"+name, "application/json")
}

func get(name string) *Response {
	return do(http.MethodGet, configMaps+"/"+name, "", "/ConfigMap", "default/"+name, "application/json")
}

func list(accept string) *Response {
	return do(http.MethodGet, configMaps, "", "/ConfigMap", "", accept)
}

// watchCreation creates a ConfigMap and returns its event.
func watchCreation(name string) []byte {
	w := &Watch{
		Resource:  schema.GroupVersionResource{Version: "v1", Resource: "configmaps"},
		GroupKind: "/ConfigMap",
		Query:     url.Values{},
	}
	client.Follow(w, client.Server.Storage.Revision())
	create(name)
	w.Pending()
	event, _, _ := w.Next()
	return event
}

// exercise makes each kind of request that is remembered, and returns all responses and stored changes.
func exercise() (seen []string) {
	const pod = `{"metadata":{"generateName":"p-"},"spec":{"containers":[{"name":"c","image":"i"}]}}`
	post := func(uri, body string) *Response { return do(http.MethodPost, uri, body, "", "", "application/json") }
	responses := []*Response{
		create("a"),
		post("/api/v1/namespaces/default/serviceaccounts", `{"metadata":{"name":"default"}}`),
		post("/api/v1/namespaces/default/pods?dryRun=All", pod),
		post("/api/v1/namespaces/default/pods", pod),
		create("Invalid"),
	}
	for i := range 3 { // as a controller that polls
		client.World.Set(epoch.Add(time.Duration(i) * time.Hour))
		denial := client.Authorize("system:serviceaccount:default:default",
			&request.RequestInfo{Verb: "get", Resource: "secrets"})
		seen = append(seen, denial.Error())
		responses = append(responses,
			get("a"), get("missing"), create("a"),
			list("application/json"),
			list("application/vnd.kubernetes.protobuf"),
			list("application/yaml"),
			do(http.MethodGet, "/apis", "", "", "", "application/json"),
			// After this write, the lists' revision is old.
			post("/api/v1/namespaces/default/secrets", `{"metadata":{"generateName":"s-"}}`),
		)
	}
	seen = append(seen, string(watchCreation("b")))
	responses = append(responses,
		do(http.MethodDelete, configMaps+"/a", "", "/ConfigMap", "default/a", "application/json"))
	for _, response := range responses {
		seen = append(seen, fmt.Sprintf("%d %v %q", response.Code, response.Header, response.Body))
	}
	changes, _ := client.History()
	for _, change := range changes {
		seen = append(seen,
			fmt.Sprintf("%d %v %s", change.Revision, change.After == nil, change.Subject().entry.Value))
	}
	return seen
}

func TestCorrectResultsPassTheAuditAndStayTheSame(t *testing.T) {
	beginFirstRun(t, never)
	want := exercise()
	for _, period := range []int{never, always, 2, 3} {
		beginRun(t, period)
		got := exercise()
		if err := client.Err(); err != nil {
			t.Errorf("audit with the period %d: got %v, want no error", period, err)
		}
		if client.audit.recalls < 30 {
			t.Errorf("remembered results with the period %d: got %d, want at least 30",
				period, client.audit.recalls)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with the period %d, the run differs from the first: %v",
				period, validateEqual(errWrongBody, fmt.Append(nil, want), fmt.Append(nil, got)))
		}
	}
}

func repaint(text []byte) []byte { return bytes.ReplaceAll(text, []byte("blue"), []byte("pink")) }

func TestWrongResultsFailTheAudit(t *testing.T) {
	changeBody := func(r result) { r.response.Body = repaint(r.response.Body) }
	for name, c := range map[string]struct {
		request func()
		corrupt func(result)
		want    error
	}{
		"status": {
			request: func() { get("a") },
			corrupt: func(r result) { r.response.Code = http.StatusNotFound },
			want:    errWrongStatus,
		},
		"object": {
			request: func() { get("a") },
			corrupt: changeBody,
			want:    errWrongBody,
		},
		"JSON list": {
			request: func() { list("application/json") },
			corrupt: changeBody,
			want:    errWrongBody,
		},
		"protobuf list": {
			request: func() { list("application/vnd.kubernetes.protobuf") },
			corrupt: changeBody,
			want:    errWrongBody,
		},
		"watch event": {
			request: func() { watchCreation("b") },
			corrupt: func(r result) {
				if isVersion := r.response.Code == 0; isVersion {
					changeBody(r)
				}
			},
			want: errWrongBody,
		},
		"write": {
			request: func() { create("b") },
			corrupt: func(r result) {
				for _, write := range r.writes {
					write.Event.Kv.Value = repaint(write.Event.Kv.Value)
				}
			},
			want: errWrongWrites,
		},
		"access review": {
			request: func() {
				client.Authorize("system:serviceaccount:a:b",
					&request.RequestInfo{Verb: "get", Resource: "pods"})
			},
			corrupt: func(r result) {
				r.response.Body = bytes.ReplaceAll(r.response.Body,
					[]byte(`"allowed":false`), []byte(`"allowed":true`))
			},
			want: errWrongBody,
		},
	} {
		t.Run(name, func(t *testing.T) {
			beginFirstRun(t, never)
			create("a")
			correct := client.memo.results
			client.memo.results = map[digest]result{}
			c.request()
			for key, r := range client.memo.results {
				c.corrupt(r)
				correct[key] = r
			}
			client.memo.results = correct
			client.memo.runs-- // lists are otherwise remembered for one run
			beginRun(t, always)
			create("a")
			if err := client.Err(); err != nil {
				t.Fatalf("audit before the wrong result: got %v, want no error", err)
			}
			c.request()
			if err := client.Err(); !errors.Is(err, c.want) {
				t.Errorf("audit of the wrong result: got %v, want %v", err, c.want)
			}
		})
	}
}

func TestAKeyThatOmitsAnInputIsFoundWithinOnePeriod(t *testing.T) {
	beginFirstRun(t, auditPeriod)
	poll := func() { do(http.MethodGet, configMaps+"/a", "", "/Secret", "default/a", "application/json") }
	poll()
	create("a")
	for range auditPeriod {
		poll()
	}
	const want = "the remembered result of GET " + configMaps + "/a is not the API server's: " +
		"the status differs: it is 404, and the server has 200"
	if err := client.Err(); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("audit: got %v, want an error with %q", err, want)
	}
}

func TestAListOfEventsInTheirNewGroupIsCurrent(t *testing.T) {
	beginFirstRun(t, never)
	listEvents := func() string {
		const events = "/apis/events.k8s.io/v1/namespaces/default/events"
		return string(do(http.MethodGet, events, "", "events.k8s.io/Event", "", "application/json").Body)
	}
	listEvents()
	const event = `{"metadata":{"name":"e"},"involvedObject":{"namespace":"default"},"reason":"Recorded"}`
	do(http.MethodPost, "/api/v1/namespaces/default/events", event, "/Event", "default/e", "application/json")
	if events := listEvents(); !strings.Contains(events, "Recorded") {
		t.Errorf("list of Events: got %s, want the new one with the reason Recorded", events)
	}
}
