package snapshot

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
	"stopgap.dev/sandbox/internal/cluster/pki"
	"stopgap.dev/sandbox/internal/protocol"
)

// cluster is a real API server with a snapshot store. Its methods fail the test on any error.
type cluster struct {
	*testing.T
	*Store
}

func newCluster(t *testing.T, dir string) cluster {
	c := cluster{T: t}
	authority, err := pki.Open(dir)
	c.check(err)
	server, stop, err := apiservertest.Launch(apiserver.Options{Authority: authority})
	c.check(err)
	t.Cleanup(stop)
	c.Store, err = NewStore(dir, server)
	c.check(err)
	c.check(c.HideExisting())
	return c
}

func (c cluster) check(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// call sends YAML, and expects a status code.
func (c cluster) call(code int, method, path, body string) *unstructured.Unstructured {
	c.Helper()
	q, response := httptest.NewRequest(method, path, strings.NewReader(body)), httptest.NewRecorder()
	q.Header.Set("Content-Type", "application/yaml")
	if method == http.MethodPatch {
		q.Header.Set("Content-Type", "application/merge-patch+json")
	}
	apiservertest.Handler(c.server, "").ServeHTTP(response, q)
	if response.Code != code {
		c.Fatalf("%s %s: got %d, want %d: %s", method, path, response.Code, code, response.Body)
	}
	_, err := c.Refresh()
	c.check(err)
	o := &unstructured.Unstructured{}
	o.UnmarshalJSON(response.Body.Bytes())
	return o
}

func (c cluster) save() string {
	c.Helper()
	_, err := c.Refresh()
	c.check(err)
	id, err := c.Save(&protocol.Snapshot{})
	c.check(err)
	return id
}

func (c cluster) load(id string) *protocol.Snapshot {
	c.Helper()
	saved, err := c.Load(id)
	c.check(err)
	return saved
}

func (c cluster) restore(id string) {
	c.Helper()
	c.check(c.Restore(c.load(id)))
	if got := c.save(); got != id {
		c.Fatalf("snapshot of the restored state: got %s, want %s", got, id)
	}
}
