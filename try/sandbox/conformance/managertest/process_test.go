//go:build manager

package managertest

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
)

// interceptor sees the manager's requests, and returns true if it has handled one.
type interceptor func(http.ResponseWriter, *http.Request) bool

// manager is a process with its own HTTPS proxy to the API server. The proxy requires a client
// certificate and the current contents of the token file.
type manager struct {
	t               *testing.T
	dir             string
	proxy           *httptest.Server
	hook            atomic.Value
	command         *exec.Cmd
	hasExited       atomic.Bool
	failsHandshake  atomic.Bool // once
	webhook, health int64       // ports
}

func newManager(t *testing.T) *manager {
	m := &manager{t: t, dir: t.TempDir()}
	m.proxy = httptest.NewUnstartedServer(m)
	m.proxy.TLS = &tls.Config{
		Certificates: []tls.Certificate{m.certify("ptah-operator.ptah-system.svc")},
		ClientAuth:   tls.RequireAnyClientCert,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			if m.failsHandshake.Swap(false) {
				return nil, net.ErrClosed
			}
			return nil, nil
		},
	}
	m.proxy.Config.ErrorLog = log.New(io.Discard, "", 0)
	m.proxy.StartTLS()
	t.Cleanup(m.proxy.Close)
	m.write("ca.crt", string(authority.Certificate))
	m.write("token", rand.Text())
	m.write("kubeconfig", fmt.Sprintf(`current-context: a
contexts: [{name: a, context: {cluster: a, user: a}}]
clusters: [{name: a, cluster: {server: %q, certificate-authority: ca.crt}}]
users: [{name: a, user: {tokenFile: token, client-certificate: tls.crt, client-key: tls.key}}]`, m.proxy.URL))
	return m
}

func (m *manager) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	if q.Header.Get("Authorization") != "Bearer "+m.read("token") {
		http.Error(w, "Unauthorized", http.StatusUnauthorized)
	} else if hook, _ := m.hook.Load().(interceptor); hook == nil || !hook(w, q) {
		managerAPI.ServeHTTP(w, q)
	}
}

func (m *manager) intercept(hook interceptor) { m.hook.Store(hook) }
func (m *manager) read(name string) string    { return string(must(os.ReadFile(m.dir + "/" + name))) }
func (m *manager) write(name, text string)    { check(os.WriteFile(m.dir+"/"+name, []byte(text), 0o600)) }
func (m *manager) signal(signal os.Signal)    { check(m.command.Process.Signal(signal)) }

func (m *manager) certify(name string) tls.Certificate {
	certificate, key, err := authority.Certify(name)
	check(err)
	m.write("tls.crt", string(certificate))
	m.write("tls.key", string(key))
	return must(tls.X509KeyPair(certificate, key))
}

// hold blocks matching requests until release is called. isHolding reports whether one has arrived.
func (m *manager) hold(matches func(*http.Request) bool) (isHolding func() bool, release func()) {
	var arrived atomic.Bool
	released, release := context.WithCancel(m.t.Context())
	m.intercept(func(_ http.ResponseWriter, q *http.Request) bool {
		if matches(q) {
			arrived.Store(true)
			<-released.Done()
		}
		return m.t.Context().Err() != nil
	})
	return arrived.Load, release
}

func freePorts() (int64, int64) {
	a, b := must(net.Listen("tcp", "127.0.0.1:0")), must(net.Listen("tcp", "127.0.0.1:0"))
	defer a.Close()
	defer b.Close()
	return int64(a.Addr().(*net.TCPAddr).Port), int64(b.Addr().(*net.TCPAddr).Port)
}

func loopback(port int64) string { return fmt.Sprint("127.0.0.1:", port) }

// start starts the process and routes the webhooks to it.
func (m *manager) start(flags ...string) *manager {
	m.webhook, m.health = freePorts()
	webhookPort.Store(m.webhook)
	image := "registry.example/ptah@sha256:" + strings.Repeat("a", 64)
	return m.run(append([]string{
		"--executor-image", image, "--runner-image", image, "--controller-image", image, "--webhook-cert-dir", m.dir,
		"--webhook-address", loopback(m.webhook), "--http-address", loopback(m.health),
	}, flags...)...)
}

// run starts the binary with exactly these arguments.
func (m *manager) run(arguments ...string) *manager {
	m.command = exec.Command(os.Getenv("PTAH_MANAGER"), arguments...)
	output := must(os.Create(m.dir + "/log"))
	defer output.Close()
	m.command.Env, m.command.Stderr = []string{"KUBECONFIG=" + m.dir + "/kubeconfig"}, output
	m.command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(m.command.Start())
	go func() {
		m.command.Wait()
		m.hasExited.Store(true)
	}()
	m.t.Cleanup(func() {
		m.command.Process.Kill()
		await(m.t, "the exit", m.hasExited.Load)
		if m.t.Failed() {
			m.t.Logf("manager's log:\n%.4000s", m.read("log"))
		}
	})
	return m
}

func (m *manager) awaitLog(text string) *manager {
	m.t.Helper()
	await(m.t, text, func() bool { return strings.Contains(m.read("log"), text) })
	return m
}

func (m *manager) expectExit(code int, logged string) {
	m.t.Helper()
	await(m.t, "the exit", m.hasExited.Load)
	expect(m.t, "end of the manager", m.command.ProcessState, fmt.Sprintf("^exit status %d$", code))
	expect(m.t, "log", m.read("log"), logged)
}

// endpoint returns the status code and body of a monitoring endpoint.
func (m *manager) endpoint(path string) string {
	response := must(http.Get("http://" + loopback(m.health) + path))
	defer response.Body.Close()
	return fmt.Sprintf("%d %s", response.StatusCode, must(io.ReadAll(response.Body)))
}

// startAlone sets up a test with one working manager.
func startAlone(t *testing.T) *manager {
	setUp(t)
	return newManager(t).start("--no-leader-election").awaitLog("controllers started")
}
