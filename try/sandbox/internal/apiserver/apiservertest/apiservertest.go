// Package apiservertest starts the pinned kube-apiserver for tests and development tools.
package apiservertest

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"stopgap.dev/sandbox/internal/apiserver"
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
