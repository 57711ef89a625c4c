package apiserver_test

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
	"stopgap.dev/sandbox/internal/host/process"
)

// dropStorageConnections has the effect of kube-apiserver's keepalive timeout.
func dropStorageConnections(t *testing.T) {
	dropped := 0
	for fd := range process.OpenFiles(os.Getpid()) {
		address, _ := syscall.Getsockname(fd)
		local, isUnix := address.(*syscall.SockaddrUnix)
		_, noPeer := syscall.Getpeername(fd)
		if isUnix && noPeer == nil && filepath.Base(local.Name) == "storage.sock" {
			syscall.Shutdown(fd, syscall.SHUT_RDWR)
			dropped++
		}
	}
	if dropped == 0 {
		t.Fatal("connections to the storage: got 0, want at least 1")
	}
}

func post(t *testing.T, server *apiserver.Server, path, body string) []byte {
	t.Helper()
	code, response, err := server.Request(http.MethodPost, path, "application/json", []byte(body))
	if code != http.StatusCreated {
		t.Fatalf("POST %s: got status %d and error %v, want %d: %s",
			path, code, err, http.StatusCreated, response)
	}
	return response
}

// etcd's client sleeps longer before each reconnection, up to 100 ms from the 21st on.
func TestRestoreReachesInformersThatAreReconnecting(t *testing.T) {
	server := apiservertest.Start(t)
	denying, denyingRevision := server.Storage.Contents()
	post(t, server, "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", `{
		"metadata": {"name": "ann"},
		"roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
		"subjects": [{"kind": "User", "name": "ann"}]
	}`)
	allowing, allowingRevision := server.Storage.Contents()
	if err := server.Sync(); err != nil {
		t.Fatal(err)
	}
	for round := range 24 {
		contents, revision, want := denying, denyingRevision, `"allowed":false`
		if round%2 == 1 {
			contents, revision, want = allowing, allowingRevision, `"allowed":true`
		}
		dropStorageConnections(t)
		if err := server.Restore(contents, revision); err != nil {
			t.Fatal(err)
		}
		review := post(t, server, "/apis/authorization.k8s.io/v1/subjectaccessreviews",
			`{"spec": {"user": "ann", "resourceAttributes": {"verb": "list", "resource": "pods"}}}`)
		if !bytes.Contains(review, []byte(want)) {
			t.Fatalf("review in round %d: got %s, want %s in it", round, review, want)
		}
	}
}
