// Package apiservertest starts the pinned kube-apiserver for tests and development tools.
package apiservertest

import (
	"context"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"k8s.io/client-go/transport"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
)

// Assets returns KUBEBUILDER_ASSETS if it is set, and otherwise the directory that
// `tools/install kubernetes` fills. The working directory must be inside the source tree.
func Assets() string {
	if assets := os.Getenv("KUBEBUILDER_ASSETS"); assets != "" {
		return assets
	}
	const installed = ".stopgap/kubernetes/bin"
	for dir, _ := os.Getwd(); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, installed)); err == nil {
			return filepath.Join(dir, installed)
		}
	}
	return installed
}

// Launch starts a server in a temporary directory, which stop removes. It sets Dir and Assets.
func Launch(options apiserver.Options) (server *apiserver.Server, stop func(), err error) {
	if options.Dir, err = os.MkdirTemp("", "apiserver"); err != nil {
		return nil, nil, err
	}
	options.Assets = Assets()
	if server, err = apiserver.Start(context.Background(), options); err != nil {
		os.RemoveAll(options.Dir)
		return nil, nil, err
	}
	return server, func() { server.Stop(); os.RemoveAll(options.Dir) }, nil
}

// Start starts a server that runs until the end of the test.
func Start(t testing.TB) *apiserver.Server {
	t.Helper()
	server, stop, err := Launch(apiserver.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return server
}

// StartControllers runs the named controllers of kube-controller-manager until the end of the test.
func StartControllers(t testing.TB, server *apiserver.Server, names ...string) {
	t.Helper()
	kubeconfig, err := server.Kubeconfig()
	if err != nil {
		t.Fatal(err)
	}
	manager := exec.Command(filepath.Join(Assets(), "kube-controller-manager"),
		"--kubeconfig="+kubeconfig, "--secure-port=0", "--leader-elect=false",
		"--kube-api-qps=1000", "--kube-api-burst=1000", "--pvclaimbinder-sync-period=1s", "--flex-volume-plugin-dir="+t.TempDir(),
		"--controllers="+strings.Join(names, ","))
	manager.Env = append(os.Environ(), "TZ=UTC") // for CronJobs
	var output strings.Builder
	manager.Stderr, manager.SysProcAttr = &output, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := manager.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		manager.Process.Kill()
		if manager.Wait(); manager.ProcessState.Exited() {
			t.Errorf("kube-controller-manager exited:\n%s", &output)
		}
	})
}

// Handler serves the API with the permissions of a user or, if that is empty, of an administrator.
func Handler(server *apiserver.Server, user string) http.Handler {
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			if r.Out.Header.Del("Accept-Encoding"); user != "" {
				r.Out.Header.Set(transport.ImpersonateUserHeader, user)
			}
		},
		Transport:    server.Client.Transport,
		ErrorLog:     log.New(io.Discard, "", 0),
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	}
}
