//go:build manager

package managertest

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
	"stopgap.dev/sandbox/internal/cluster/pki"
)

// attempt is a create or a patch of a Job.
type attempt struct {
	user, verb, name string
	job              object
	server           *apiserver.Server
}

func newAttempt(t *testing.T, verb, name string) *attempt {
	return &attempt{server: server, user: "system:admin", verb: verb, name: name, job: parsef(`
apiVersion: batch/v1
kind: Job
metadata: {namespace: %s, name: %s, labels: {attempt: %s}}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}`, namespace(t), name, rand.Text())}
}

func (a *attempt) send(query string) *httptest.ResponseRecorder {
	method, path := "POST", a.job.collection()
	if a.verb == "patch" {
		method, path = "PATCH", a.job.path()
	}
	body := object{"apiVersion": "batch/v1", "kind": "Job", "metadata": a.job["metadata"]}
	if a.verb == "create" {
		body = a.job
	}
	q, w := httptest.NewRequest(method, path+query, bytes.NewReader(must(json.Marshal(body)))), httptest.NewRecorder()
	q.Header.Set("Content-Type", contentType(method))
	q.Header.Set("User-Agent", "manager") // A stopping server still answers its own.
	apiservertest.Handler(a.server, a.user).ServeHTTP(w, q)
	return w
}

// throttleJobs makes priority and fairness reject writes of Jobs until stop is called.
func throttleJobs(t *testing.T) (stop func()) {
	const flow = "/apis/flowcontrol.apiserver.k8s.io/v1/"
	must(asAdmin("POST", flow+"prioritylevelconfigurations", parse(`
metadata: {name: full}
spec: {type: Limited, limited: {nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: {type: Reject}}}`)))
	must(asAdmin("POST", flow+"flowschemas", parse(`
metadata: {name: full}
spec:
  matchingPrecedence: 50
  priorityLevelConfiguration: {name: full}
  rules:
  - subjects: [{kind: Group, group: {name: "system:authenticated"}}]
    resourceRules: [{verbs: [create, patch], apiGroups: [batch], resources: [jobs], namespaces: ["*"]}]`)))
	// A priority level always admits one request. An upload that does not end occupies that place.
	var uploads []io.Closer
	await(t, "throttling", func() bool {
		upload, sender := io.Pipe()
		uploads = append(uploads, sender)
		slow := httptest.NewRequest("POST", jobs(t), upload)
		slow.Header.Set("Content-Type", "application/json")
		go func() {
			defer func() { _ = recover() }() // The proxy aborts a request by panicking.
			managerAPI.ServeHTTP(httptest.NewRecorder(), slow)
		}()
		sender.Write(bytes.Repeat([]byte(" "), 1<<16))
		_, err := asManager("POST", jobs(t), object{})
		return strings.HasPrefix(fmt.Sprint(err), "429")
	})
	return func() {
		for _, upload := range uploads {
			upload.Close()
		}
		must(asAdmin("DELETE", flow+"flowschemas/full", object{}))
	}
}

// addWebhook serves a webhook for a resource, with a certificate from signer.
func addWebhook(t *testing.T, resource string, signer *pki.Authority, allows func() bool) {
	certificate, key, err := signer.Certify("policy.example.svc")
	check(err)
	webhook := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		review := parse(string(must(io.ReadAll(q.Body))))
		review["response"] = object{"uid": review.at("request", "uid"), "allowed": allows(), "status": object{"message": "not today"}}
		check(json.NewEncoder(w).Encode(review))
	}))
	webhook.TLS = &tls.Config{Certificates: []tls.Certificate{must(tls.X509KeyPair(certificate, key))}}
	webhook.Config.ErrorLog = log.New(io.Discard, "", 0)
	webhook.StartTLS()
	t.Cleanup(webhook.Close)
	webhookPort.Store(int64(webhook.Listener.Addr().(*net.TCPAddr).Port))
	configuration := parsef(`
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: policy}
webhooks:
- name: policy.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {service: {namespace: example, name: policy, path: /}}
  rules: [{apiGroups: ["*"], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [%s]}]`, resource)
	configuration.at("webhooks", 0, "clientConfig").(map[string]any)["caBundle"] = authority.Certificate
	must(create(configuration))
}

// addQuota creates a quota of Jobs of which one is used, and returns its path.
func addQuota(t *testing.T, jobs int) string {
	hard := fmt.Sprintf(`{count/jobs.batch: "%d"}`, jobs)
	path := must(create(parsef(`{apiVersion: v1, kind: ResourceQuota, metadata: {namespace: %s, name: objects}, spec: {hard: %s}}`,
		namespace(t), hard))).path()
	must(patch(path+"/status", `status: {used: {count/jobs.batch: "1"}, hard: `+hard+`}`))
	return path
}

// provocations has a function for each answer of refusals.tsv, which prepares the cluster or the attempt.
var provocations = map[string]func(*testing.T, *attempt){
	"rbac":           func(_ *testing.T, a *attempt) { a.user = "nobody" },
	"throttled":      func(t *testing.T, _ *attempt) { t.Cleanup(throttleJobs(t)) },
	"webhook-down":   func(t *testing.T, _ *attempt) { addWebhook(t, "jobs", must(pki.Open(t.TempDir())), nil) },
	"webhook-denies": func(t *testing.T, _ *attempt) { addWebhook(t, "jobs", authority, func() bool { return false }) },
	"quota-exceeded": func(t *testing.T, _ *attempt) { addQuota(t, 1) },
	"quota-conflict": func(t *testing.T, _ *attempt) {
		quota := addQuota(t, 1000)
		// Another writer overtakes each update that admission makes of the quota.
		addWebhook(t, "resourcequotas/status", authority, func() bool {
			return errorOf(patch(quota, "metadata: {labels: {edit: "+rand.Text()+"}}")) == nil
		})
	},
	"namespace-terminating": func(t *testing.T, _ *attempt) {
		must(asAdmin("DELETE", "/api/v1/namespaces/"+namespace(t), object{}))
	},
	"invalid": func(_ *testing.T, a *attempt) {
		a.job.at("metadata").(map[string]any)["annotations"] = object{"a": strings.Repeat("a", 1<<18)}
	},
}

// answerOf returns the last five columns of a row of refusals.tsv.
func answerOf(w *httptest.ResponseRecorder) string {
	status := struct{ Reason, Message string }{Reason: "-"}
	if json.Unmarshal(w.Body.Bytes(), &status) != nil {
		status.Message = strings.TrimSpace(w.Body.String())
	}
	retryAfter := map[bool]string{false: "-", true: "yes"}[w.Header().Get("Retry-After") != ""]
	return fmt.Sprint(w.Code, "\t", w.Header().Get("Content-Type"), "\t", retryAfter, "\t", status.Reason, "\t", status.Message)
}

func expectRefusal(t *testing.T, verb, refusal, recorded string) {
	setUp(t)
	must(create(parsef(`
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {namespace: %s, name: admin}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: User, name: "system:admin"}]`, namespace(t))))
	await(t, "the permission", func() bool { return newAttempt(t, "create", "old").send("").Code == http.StatusCreated })
	a := newAttempt(t, verb, "old")
	provocations[refusal](t, a)
	// The server takes a moment to notice the provocation, and stores the attempts until then.
	var answer *httptest.ResponseRecorder
	await(t, "a refusal", func() bool {
		a.job.at("metadata").(map[string]any)["labels"] = object{"attempt": rand.Text()}
		if verb == "create" {
			a.name = "new-" + strings.ToLower(rand.Text())
			a.job.at("metadata").(map[string]any)["name"] = a.name
		}
		answer = a.send("")
		return answer.Code >= 300
	})
	quotedName := map[string]string{"patch": ` "` + a.name + `"`}[verb]
	want := strings.NewReplacer("{resource}", "jobs.batch", "{plural}", "jobs", "{group}", "batch", "{kind}", "Job.batch",
		"{name}", a.name, `{ "name"}`, quotedName, "{namespace}", namespace(t), "{user}", a.user, "{verb}", verb).Replace(recorded)
	if got := answerOf(answer); got != want {
		t.Errorf("the server answers\n%s\nbut refusals.tsv has\n%s", got, want)
	}
	stored := get(fmt.Sprint(jobs(t), "?labelSelector=attempt=", a.job.at("metadata", "labels").(object)["attempt"]))
	expect(t, "stored Jobs", len(stored.list("items")), "^0$")
}

// expectRefusalDuringShutdown stops a server of its own, which cannot say afterwards what it has stored.
// But it lacks the attempt's namespace, so a request that it lets in gets a 404.
func expectRefusalDuringShutdown(t *testing.T, recorded string) {
	own, stop, err := apiservertest.Launch(apiserver.Options{Flags: []string{"--shutdown-send-retry-after=true"}})
	check(err)
	defer stop()
	// The server waits for an upload that does not end.
	upload, sender := io.Pipe()
	defer sender.Close()
	slow := httptest.NewRequest("POST", jobs(t), upload)
	slow.Header.Set("Content-Type", "application/json")
	slow.Header.Set("User-Agent", "manager")
	go func() {
		defer func() { _ = recover() }() // The proxy aborts a request by panicking.
		apiservertest.Handler(own, "").ServeHTTP(httptest.NewRecorder(), slow)
	}()
	// This exceeds every buffer on the way, so the server has begun to read.
	must(sender.Write(bytes.Repeat([]byte(" "), 2<<20)))
	check(syscall.Kill(own.PID(), syscall.SIGTERM))
	a := newAttempt(t, "create", "new")
	a.server, a.user = own, ""
	var answer *httptest.ResponseRecorder
	await(t, "a refusal", func() bool {
		answer = a.send("")
		return answer.Code != http.StatusNotFound
	})
	if got := answerOf(answer); got != recorded {
		t.Errorf("the server answers\n%s\nbut refusals.tsv has\n%s", got, recorded)
	}
}

func TestRefusalsAreAsRecorded(t *testing.T) {
	for line := range strings.Lines(string(must(os.ReadFile("../../../../sim/apiserver/refusals.tsv")))) {
		row := strings.SplitN(strings.TrimSpace(line), "\t", 3)
		if line[0] == '#' || row[0] == "not-sent" { // See TestCreateWithoutAConnectionIsRetried.
			continue
		}
		if row[0] == "draining" {
			t.Run(row[0], func(t *testing.T) { expectRefusalDuringShutdown(t, row[2]) })
			continue
		}
		for _, verb := range map[string][]string{"create": {"create"}, "any": {"create", "patch"}}[row[1]] {
			t.Run(row[0]+"-"+verb, func(t *testing.T) { expectRefusal(t, verb, row[0], row[2]) })
		}
	}
}
