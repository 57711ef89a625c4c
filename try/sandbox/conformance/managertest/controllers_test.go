//go:build manager

package managertest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestDispatchesAndReports(t *testing.T) {
	m := startAlone(t)
	for kind, family := range map[string]string{"PtahSchema": "schema", "PtahMigration": "migration"} {
		o := must(create(resource(t, kind, family)))
		expect(t, "owner of the Job", get(awaitJob(t, o)).at("metadata", "ownerReferences", 0, "kind"), kind)
		events := fmt.Sprint("/api/v1/events?fieldSelector=reason=OperationStarted,involvedObject.uid=",
			o.at("metadata", "uid"))
		await(t, "an Event", func() bool { return len(get(events).list("items")) == 1 })
		counter := `ptah_operations_started_total{family="` + family + `",operation="Resolve"} 1`
		await(t, counter, func() bool { return strings.Contains(m.endpoint("/metrics"), counter) })
		expect(t, "metrics", m.endpoint("/metrics"),
			`ptah_reconcile_duration_seconds_count{family="`+family+`",result="success"} [1-9]`)
	}
	expect(t, "metrics", m.endpoint("/metrics"), `ptah_admission_reviews_total{kind="Job",result="allowed"} 2\n`)
	expect(t, "/healthz", m.endpoint("/healthz"), "^200")
}

func TestFailedPassIsRetriedAndReportedOnce(t *testing.T) {
	m := startAlone(t)
	var creates atomic.Int32
	m.intercept(func(w http.ResponseWriter, q *http.Request) bool {
		rejects := q.URL.Path == jobs(t) && creates.Add(1) <= 3
		if rejects {
			http.Error(w, "quota exceeded", http.StatusForbidden)
		}
		return rejects
	})
	awaitJob(t, must(create(resource(t, "PtahSchema", "a"))))
	events := get("/api/v1/events?fieldSelector=reason=RequestRefused").list("items")
	expect(t, "RequestRefused Events", len(events), "^1$")
	expect(t, "metrics", m.endpoint("/metrics"), `_count{family="schema",result="error"} 3\n`)
}

// A pass starts with a read, so two consecutive writes can only come from the transport.
func TestWriteIsNotResentOnAClosedConnection(t *testing.T) {
	m := startAlone(t)
	var mu sync.Mutex
	var previous *http.Request
	counts := map[string]int{}
	m.intercept(func(_ http.ResponseWriter, q *http.Request) bool {
		if !strings.Contains(q.URL.Path, namespace(t)) || strings.HasSuffix(q.URL.Path, "/events") {
			return false
		}
		mu.Lock()
		counts[q.Method]++
		drops := q.Method != "GET" && counts[q.Method] == 1
		if previous != nil && previous.Method == q.Method {
			t.Errorf("request after a dropped %s: got %[1]s %s, want a read", q.Method, q.URL)
		}
		previous = nil
		mu.Unlock()
		if !drops {
			return false
		}
		managerAPI.ServeHTTP(httptest.NewRecorder(), q)
		mu.Lock()
		defer mu.Unlock()
		previous = q
		panic(http.ErrAbortHandler)
	})
	awaitJob(t, must(create(resource(t, "PtahSchema", "a"))))
	m.awaitLog("closed without a response") // libcurl did attempt to resend the patch
	mu.Lock()
	defer mu.Unlock()
	expect(t, "POST requests", counts["POST"], "^1$")
}

func TestWatchResumesAndRelistsOnlyWhenExpired(t *testing.T) {
	m := startAlone(t)
	var lists atomic.Int32
	for wanted, name := range []string{"resumed", "expired"} {
		isHolding, release := m.hold(func(q *http.Request) bool {
			isSchemas := q.URL.Path == "/apis/"+group+"/ptahschemas"
			if isSchemas && !q.URL.Query().Has("watch") {
				lists.Add(1)
			}
			return isSchemas
		})
		m.proxy.CloseClientConnections()
		await(t, "a new watch", isHolding)
		missed := must(create(resource(t, "PtahSchema", name)))
		if name == "expired" {
			server.Storage.Reset(server.Storage.Contents()) // discards the history
		}
		release()
		awaitJob(t, missed)
		expect(t, "lists after the "+name+" watch", lists.Load(), fmt.Sprintf("^%d$", wanted))
	}
}

func TestThrottledWatchWaitsAndDoesNotRelist(t *testing.T) {
	m := startAlone(t)
	var lists atomic.Int32
	var throttledAt atomic.Pointer[time.Time]
	m.intercept(func(w http.ResponseWriter, q *http.Request) bool {
		if q.URL.Path != "/apis/"+group+"/ptahschemas" {
			return false
		}
		if !q.URL.Query().Has("watch") {
			lists.Add(1)
			return false
		}
		now := time.Now()
		throttles := throttledAt.CompareAndSwap(nil, &now)
		if throttles {
			w.Header().Set("Retry-After", "2")
			http.Error(w, "Too many requests, please try again later.", http.StatusTooManyRequests)
		}
		return throttles
	})
	m.proxy.CloseClientConnections()
	await(t, "a new watch", func() bool { return throttledAt.Load() != nil })
	awaitJob(t, must(create(resource(t, "PtahSchema", "a"))))
	expect(t, "waited", time.Since(*throttledAt.Load()) >= 2*time.Second, "true")
	expect(t, "lists", lists.Load(), "^0$")
}

func TestNoPassRunsBeforeTheCacheIsComplete(t *testing.T) {
	setUp(t)
	schema, m := must(create(resource(t, "PtahSchema", "a"))), newManager(t)
	isHolding, release := m.hold(func(q *http.Request) bool { return strings.HasSuffix(q.URL.Path, "/ptahrealms") })
	m.start("--no-leader-election")
	await(t, "the list of realms", isHolding)
	time.Sleep(500 * time.Millisecond)
	expect(t, "status", get(schema.path())["status"], "^<nil>$")
	release()
	awaitJob(t, schema)
}

func TestMemoryWith100Resources(t *testing.T) {
	m := startAlone(t)
	var resources []object
	for i := range 100 {
		kind := []string{"PtahSchema", "PtahMigration"}[i%2]
		resources = append(resources, must(create(resource(t, kind, fmt.Sprint("a", i)))))
	}
	for _, o := range resources {
		awaitJob(t, o)
	}
	status := must(os.ReadFile(fmt.Sprintf("/proc/%d/status", m.command.Process.Pid)))
	_, peak, _ := strings.Cut(string(status), "VmHWM:")
	mebibytes := must(strconv.Atoi(strings.Fields(peak)[0])) / 1024
	t.Logf("peak resident memory: %d MiB", mebibytes)
	// AddressSanitizer's own memory exceeds the limit.
	if mebibytes >= 100 && os.Getenv("ASAN_OPTIONS") == "" {
		t.Errorf("peak resident memory: got %d MiB, want less than 100", mebibytes)
	}
}
