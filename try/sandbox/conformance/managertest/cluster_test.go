//go:build manager

// Package managertest tests the manager binary in $PTAH_MANAGER against kube-apiserver, with the
// manifests in operator/config. It is in this module because the server's storage is. Jobs start only
// with kubelet_test.go. Run it with ./tools/test tests/operator/cluster_test.py.
package managertest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
	"stopgap.dev/sandbox/internal/cluster/pki"
)

const (
	group       = "operator.ptah.run/v1alpha1"
	leaderLease = "/apis/coordination.k8s.io/v1/namespaces/ptah-system/leases/ptah-operator-leader"
)

var (
	server      *apiserver.Server
	managerAPI  http.Handler // serves the API with the manager's permissions
	authority   *pki.Authority
	webhookPort atomic.Int64
)

func TestMain(m *testing.M) {
	dir := must(os.MkdirTemp("", "manager"))
	defer os.RemoveAll(dir)
	authority = must(pki.Open(dir))
	server = must(apiserver.Start(context.Background(), apiserver.Options{
		Dir: dir, Assets: apiservertest.Assets(), Authority: authority,
		Flags: []string{"--enable-admission-plugins=OwnerReferencesPermissionEnforcement",
			"--enable-priority-and-fairness=true", "--max-requests-inflight=400"},
		Tunnel: tunnel,
	}))
	defer server.Stop()
	install("../../../../operator/config")
	managerAPI = apiservertest.Handler(server, "system:serviceaccount:ptah-system:ptah-operator")
	check(server.Sync())
	m.Run()
}

// tunnel leads every webhook Service to webhookPort.
func tunnel(client net.Conn, _ apiserver.Service) {
	webhook, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", webhookPort.Load()))
	if err != nil {
		fmt.Fprintf(client, "HTTP/1.1 502 %v\r\n\r\n", err)
		return
	}
	io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
	go func() {
		io.Copy(webhook, client)
		webhook.Close()
	}()
	io.Copy(client, webhook)
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// install creates the resources of a kustomization.
func install(path string) {
	if filepath.Ext(path) != ".yaml" {
		for _, name := range parse(string(must(os.ReadFile(path + "/kustomization.yaml")))).list("resources") {
			install(filepath.Join(path, name.(string)))
		}
		return
	}
	for document := range strings.SplitSeq(string(must(os.ReadFile(path))), "\n---\n") {
		o := parse(document)
		for i := range o.list("webhooks") {
			o.at("webhooks", i, "clientConfig").(map[string]any)["caBundle"] = authority.Certificate
		}
		if o != nil {
			must(create(o))
		}
	}
}

type object map[string]any

func parse(text string) (o object) {
	check(yaml.Unmarshal([]byte(text), &o))
	return o
}

func parsef(format string, values ...any) object { return parse(fmt.Sprintf(format, values...)) }

// at follows member names and list indexes. A missing member gives nil.
func (o object) at(path ...any) any {
	var value any = map[string]any(o)
	for _, step := range path {
		if index, ok := step.(int); ok {
			value = value.([]any)[index]
		} else {
			members, _ := value.(map[string]any)
			value = members[step.(string)]
		}
	}
	return value
}

func (o object) list(path ...any) []any {
	items, _ := o.at(path...).([]any)
	return items
}

func (o object) collection() string {
	path := fmt.Sprint("/apis/", o["apiVersion"])
	if o["apiVersion"] == "v1" {
		path = "/api/v1"
	}
	if namespace := o.at("metadata", "namespace"); namespace != nil {
		path += fmt.Sprint("/namespaces/", namespace)
	}
	return path + "/" + strings.ToLower(o["kind"].(string)) + "s"
}

func (o object) path() string { return fmt.Sprint(o.collection(), "/", o.at("metadata", "name")) }

func contentType(method string) string {
	if method == http.MethodPatch {
		return "application/merge-patch+json"
	}
	return "application/json"
}

func decode(code int, body []byte, err error) (o object, _ error) {
	if err != nil || code >= 300 {
		return nil, errors.Join(fmt.Errorf("%d %s", code, apiserver.ErrorMessage(body)), err)
	}
	err = json.Unmarshal(body, &o)
	return o, err
}

func asAdmin(method, path string, body object) (object, error) {
	return decode(server.Request(method, path, contentType(method), must(json.Marshal(body))))
}

func asManager(method, path string, body object) (object, error) {
	q, w := httptest.NewRequest(method, path, bytes.NewReader(must(json.Marshal(body)))), httptest.NewRecorder()
	q.Header.Set("Content-Type", contentType(method))
	managerAPI.ServeHTTP(w, q)
	return decode(w.Code, w.Body.Bytes(), nil)
}

func create(o object) (object, error) {
	return asAdmin("POST", o.collection()+"?fieldValidation=Strict", o)
}
func patch(path, text string) (object, error) { return asAdmin("PATCH", path, parse(text)) }
func get(path string) object                  { return must(decode(server.Request("GET", path, "", nil))) }
func leader() any                             { return get(leaderLease).at("spec", "holderIdentity") }

// resource returns a PtahSchema or PtahMigration with its own realm, in the test's namespace.
func resource(t *testing.T, kind, name string) object {
	artifact := map[string]string{"PtahSchema": "desired", "PtahMigration": "artifact"}[kind]
	return parsef(`
apiVersion: %s
kind: %s
metadata: {namespace: %s, name: %s}
spec:
  target: {engine: postgres, coordinationKey: %[4]s, urlFrom: {name: database, key: url}}
  interval: 1h
  execution: {resources: {limits: {cpu: "0.5", memory: 1024Mi}}}
  %s:
    ociRef: "oci://registry.example/app:v1"
    verificationPolicyFrom: {name: policy, key: policy}`,
		group, kind, namespace(t), name, artifact)
}

func namespace(t *testing.T) string { return strings.ToLower(filepath.Base(t.Name())) }
func jobs(t *testing.T) string      { return "/apis/batch/v1/namespaces/" + namespace(t) + "/jobs" }

// setUp creates the test's namespace. The cluster is restored when the test ends.
func setUp(t *testing.T) {
	before, _ := server.Storage.Contents()
	t.Cleanup(func() {
		check(server.Sync())
		check(server.Restore(before, server.Storage.Revision()+1))
	})
	must(create(parsef(`
apiVersion: v1
kind: Namespace
metadata: {name: %s}`, namespace(t))))
	must(create(parsef(`
apiVersion: v1
kind: ServiceAccount
metadata: {namespace: %s, name: default}`, namespace(t))))
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !condition(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting for", what)
		}
	}
}

// awaitJob waits until a resource's claim records a Job, and returns the Job's path.
func awaitJob(t *testing.T, o object) string {
	t.Helper()
	await(t, "the Job of "+o.path(), func() bool {
		o = get(o.path())
		return o.at("status", "activeOperation", "jobUID") != nil
	})
	return fmt.Sprint(jobs(t), "/", o.at("status", "activeOperation", "jobName"))
}

func errorOf(_ object, err error) error { return err }

// expect checks the printed form of a value against a regular expression.
func expect(t *testing.T, what string, value any, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(fmt.Sprint(value)) {
		t.Errorf("%s: got %v, want a match of %q", what, value, pattern)
	}
}
