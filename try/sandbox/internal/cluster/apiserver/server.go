// Package apiserver runs kube-apiserver, with its default admission plugins and RBAC, on storage
// that can be restored to an earlier state.
package apiserver

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"k8s.io/client-go/rest"

	"stopgap.dev/sandbox/internal/cluster/pki"
	"stopgap.dev/sandbox/internal/cluster/storage"
	"stopgap.dev/sandbox/internal/protocol"
)

// Prefix is the storage key prefix of all objects.
const Prefix = "/registry/"

// URL is the base URL for Server.Client.
const URL = "http://inside"

// startTimeouts has one limit per attempt. A start takes two CPU seconds, but a server may never
// become ready. The only known cause is a list of admission plugins of which none watches Namespaces.
var startTimeouts = []time.Duration{40 * time.Second, 90 * time.Second}

var errNotReady = errors.New("was not ready")

// Options configures Start. Only Dir is required.
type Options struct {
	Dir       string         // an existing directory that only this user can access
	Assets    string         // contains kube-apiserver; by default kubernetes/bin next to this program
	Authority *pki.Authority // signs the server's certificate and ServiceAccount tokens
	Address   string         // HOST:PORT; by default, a free port on loopback
	Flags     []string       // additional flags for kube-apiserver
	// Wrap returns the command line with which to run that of kube-apiserver.
	Wrap func(command []string) []string
	// Rewrite changes what kube-apiserver writes to the storage.
	Rewrite storage.Rewrite
	// Tunnel serves kube-apiserver's connection to a webhook Service. It must first send the response
	// to the CONNECT request.
	Tunnel func(client net.Conn, to Service)
}

// Server is a running control plane.
type Server struct {
	Client  *http.Client // an administrator's client; request URLs must start with URL
	Config  *rest.Config // an administrator's configuration
	Storage *storage.Store
	Minor   int    // 34 for version 1.34; 0 if unknown
	Assets  string // the directory that contains kube-apiserver

	options  Options
	address  string
	token    string       // the administrator's
	pid      atomic.Int32 // of kube-apiserver
	child    int          // the process that Options.Wrap has put around it, or itself
	closers  []func()
	ended    <-chan struct{}
	lastLine func() string
	synced   atomic.Int64 // the storage's revision at the last SyncKeys
}

// Start starts kube-apiserver and waits until it is ready. A missing program is an input error.
func Start(ctx context.Context, options Options) (s *Server, err error) {
	for _, timeout := range startTimeouts {
		s = &Server{Storage: storage.New(), options: options, token: rand.Text()}
		if err = s.start(ctx, timeout); err == nil {
			return s, nil
		}
		if pid := s.PID(); pid > 0 && s.Err() == nil {
			syscall.Kill(pid, syscall.SIGKILL)
		}
		s.Stop()
		if !errors.Is(err, errNotReady) {
			break
		}
		fmt.Fprintln(os.Stderr, err)
	}
	return nil, err
}

// Stop kills kube-apiserver and closes the storage.
func (s *Server) Stop() {
	for _, stop := range slices.Backward(s.closers) {
		stop()
	}
	s.closers = nil
}

// Err returns an error if kube-apiserver has exited.
func (s *Server) Err() error {
	select {
	case <-s.ended:
		return fmt.Errorf("kube-apiserver has exited: %s", s.lastLine())
	default:
		return nil
	}
}

// PID returns the process ID of kube-apiserver.
func (s *Server) PID() int { return int(s.pid.Load()) }

func (s *Server) start(ctx context.Context, timeout time.Duration) error {
	program, err := findProgram(s.options.Assets)
	if err != nil {
		return err
	}
	s.Assets = filepath.Dir(program)
	if _, s.Minor, err = versionOf(ctx, program); err != nil {
		return err
	}
	if s.options.Authority == nil {
		if s.options.Authority, err = pki.Open(s.options.Dir); err != nil {
			return err
		}
	}
	if err := s.writeCredentials(); err != nil {
		return fmt.Errorf("writing the credentials of kube-apiserver: %w", err)
	}
	if err := s.serveStorage(); err != nil {
		return fmt.Errorf("serving the storage: %w", err)
	}
	tunnel, err := s.serveTunnel()
	if err != nil {
		return fmt.Errorf("serving the tunnel to webhooks: %w", err)
	}
	s.address = s.options.Address
	if s.address == "" {
		if s.address, err = freeAddress(); err != nil {
			return fmt.Errorf("choosing a port for kube-apiserver: %w", err)
		}
	}
	s.connect()
	s.ended, s.lastLine, err = s.runChild(s.command(program), environment(tunnel))
	if err != nil {
		return fmt.Errorf("starting %s: %w", program, err)
	}
	if err := s.awaitReady(ctx, timeout); err != nil {
		return fmt.Errorf("%s %w: %s", program, err, s.lastLine())
	}
	err = s.Sync()
	s.Storage.MakeWatchesResumable()
	return err
}

func findProgram(assets string) (string, error) {
	if assets == "" {
		self, err := os.Executable()
		if err != nil {
			return "", err
		}
		assets = filepath.Join(filepath.Dir(self), "kubernetes", "bin")
	}
	program, err := filepath.Abs(filepath.Join(assets, "kube-apiserver"))
	if err == nil {
		_, err = exec.LookPath(program)
	}
	if err != nil {
		return "", protocol.InputErrorf("%s contains no executable kube-apiserver; check KUBEBUILDER_ASSETS, or run tools/install kubernetes", assets)
	}
	return program, nil
}

func freeAddress() (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	defer listener.Close()
	return listener.Addr().String(), nil
}

func (s *Server) awaitReady(ctx context.Context, timeout time.Duration) error {
	for deadline := time.Now().Add(timeout); ; {
		err := s.checkReady()
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%w after %v (%v)", errNotReady, timeout, err)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.ended:
			return fmt.Errorf("exited during startup")
		case <-time.After(25 * time.Millisecond):
		}
	}
}

// checkReady also checks for the bootstrap objects that /readyz does not wait for.
func (s *Server) checkReady() error {
	client := http.Client{Transport: s.Client.Transport, Timeout: 10 * time.Second}
	for _, path := range []string{"/readyz", "/api/v1/namespaces/kube-node-lease", "/api/v1/namespaces/default/services/kubernetes"} {
		response, err := client.Get(URL + path)
		if err != nil {
			return err
		}
		body, _ := io.ReadAll(response.Body)
		response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s %s", path, response.Status, failedCheck.FindAll(body, -1))
		}
	}
	return nil
}

var failedCheck = regexp.MustCompile(`\[-\]\S+`)
