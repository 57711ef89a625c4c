//go:build manager

package managertest

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
)

// newMigration returns a migration that needs no approval, and starts the controllers that it needs.
func newMigration(t *testing.T, controllers ...string) object {
	apiservertest.StartControllers(t, server, append(controllers, "job")...)
	must(create(parsef(`{apiVersion: v1, kind: ConfigMap, metadata: {namespace: %s, name: policy}, immutable: true, data: {policy: digest}}`,
		namespace(t))))
	o := resource(t, "PtahMigration", "a")
	o.at("spec").(map[string]any)["policy"] = object{"apply": "Always"}
	o.at("spec", "artifact").(map[string]any)["ociRef"] = "oci://orders:v1"
	return o
}

// migrate runs Resolve, Verify, History, the Apply and the History after it.
func migrate(t *testing.T, k *kubelet, o object, files int) {
	must(create(o))
	for range 5 {
		k.finish(t, k.startNext(t))
	}
	await(t, "the applied files", func() bool { return get(o.path()).at("status", "history", "appliedCount") == float64(files) })
	status := get(o.path())
	expect(t, "the run", status.at("status", "lastRun", "outcome"), "^Applied$")
	expect(t, "the phase", status.at("status", "phase"), "^InSync$")
}

// createsAnApply leaves the request's body readable.
func createsAnApply(t *testing.T, q *http.Request) bool {
	if q.Method != "POST" || q.URL.Path != jobs(t) {
		return false
	}
	body := must(io.ReadAll(q.Body))
	q.Body = io.NopCloser(bytes.NewReader(body))
	return bytes.Contains(body, []byte("migration-apply"))
}

func TestMigrationCompletesInAStrictNamespace(t *testing.T) {
	m := startAlone(t)
	k := newKubelet(t, m)
	o := newMigration(t, "resourcequota")
	must(patch("/api/v1/namespaces/"+namespace(t), `metadata: {labels: {pod-security.kubernetes.io/enforce: restricted}}`))
	quota := must(create(parsef(`
apiVersion: v1
kind: ResourceQuota
metadata: {namespace: %s, name: compute}
spec: {hard: {limits.cpu: "8", limits.memory: 16Gi, requests.cpu: "8", requests.memory: 16Gi}}`, namespace(t))))
	await(t, "the quota's status", func() bool { return get(quota.path()).at("status", "used") != nil })

	logs := m.hook.Load().(interceptor)
	var throttledAt atomic.Pointer[time.Time]
	m.intercept(func(w http.ResponseWriter, q *http.Request) bool {
		if !createsAnApply(t, q) {
			return logs(w, q)
		}
		if at := throttledAt.Load(); at != nil {
			expect(t, "a wait for Retry-After", time.Since(*at) >= time.Second, "true")
			return false
		}
		stop := throttleJobs(t)
		answer := httptest.NewRecorder()
		managerAPI.ServeHTTP(answer, q)
		stop()
		expect(t, "the answer to the create", answer.Code, "429")
		throttledAt.Store(new(time.Now()))
		w.Header().Set("Retry-After", answer.Header().Get("Retry-After"))
		w.WriteHeader(answer.Code)
		w.Write(answer.Body.Bytes())
		return true
	})
	migrate(t, k, o, 2)
	expect(t, "Events", get("/api/v1/events?fieldSelector=reason=RequestFailed"), "create job/ptah-apply.*Too many requests")
}

func TestCreateWithoutAConnectionIsRetried(t *testing.T) {
	m := startAlone(t)
	k := newKubelet(t, m)
	logs := m.hook.Load().(interceptor)
	var isMarked atomic.Bool
	m.intercept(func(w http.ResponseWriter, q *http.Request) bool {
		body := must(io.ReadAll(q.Body))
		q.Body = io.NopCloser(bytes.NewReader(body))
		if q.Method == "PATCH" && bytes.Contains(body, []byte(`"dispatchStarted":true`)) && !isMarked.Swap(true) {
			m.failsHandshake.Store(true) // The create, which is next, opens a connection.
		}
		return logs(w, q)
	})
	migrate(t, k, newMigration(t), 2)
	expect(t, "Events", get("/api/v1/events?fieldSelector=reason=RequestFailed"), "create job/ptah-apply")
}

func TestNewDatabaseGetsTwoThousandFiles(t *testing.T) {
	k := newKubelet(t, startAlone(t))
	k.registry = t.TempDir()
	check(os.MkdirAll(k.registry+"/orders/v1", 0o755))
	for file := range 2000 {
		name := fmt.Sprintf("%s/orders/v1/%d_%s.sql", k.registry, 20240101000000+file, strings.Repeat("a", 40))
		check(os.WriteFile(name, []byte("SELECT 1"), 0o644))
	}
	migrate(t, k, newMigration(t), 2000)
}
