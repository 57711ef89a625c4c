package apiserver

import (
	"bytes"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/cluster/pki"
)

// timerSlack is how late the server's timers may fire. Go's monitor thread would otherwise wake up
// every 20 microseconds, which takes up to 8 % of the server's time. No request waits for a timer.
const timerSlack = 2 * time.Millisecond

func (s *Server) path(name string) string { return filepath.Join(s.options.Dir, name) }

func (s *Server) writeCredentials() error {
	certificate, key, err := s.options.Authority.Certify("kube-apiserver")
	return errors.Join(err,
		os.WriteFile(s.path("apiserver.crt"), certificate, 0o600),
		os.WriteFile(s.path("apiserver.key"), key, 0o600),
		os.WriteFile(s.path("accounts.key"), s.options.Authority.Key, 0o600),
		os.WriteFile(s.path("tokens.csv"), []byte(s.token+",admin,admin,system:masters\n"), 0o600))
}

// environment returns the server's additional variables, given the webhook tunnel's address.
// Writes are serialized, so more than one thread would mostly spin. GOGC trades memory for time.
func environment(tunnel string) []string {
	return []string{"GOMAXPROCS=1", "GOGC=200", "HTTPS_PROXY=http://" + tunnel, "NO_PROXY=localhost"}
}

// command returns the command line, which must run in Options.Dir.
func (s *Server) command(program string) []string {
	host, port, _ := net.SplitHostPort(s.address)
	return slices.Concat(WithLoader(program), []string{
		"--bind-address=" + host, "--advertise-address=" + host, "--secure-port=" + port,
		"--tls-cert-file=apiserver.crt", "--tls-private-key-file=apiserver.key",
		"--anonymous-auth=false", "--token-auth-file=tokens.csv", "--authorization-mode=RBAC",
		"--service-account-issuer=" + pki.Issuer,
		"--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key",
		"--service-cluster-ip-range=10.96.0.0/16", "--allow-privileged=true",

		// Snapshots hold JSON. The watch cache requires resourceVersions that only increase.
		"--etcd-servers=unix://" + storageSocket, "--etcd-prefix=" + strings.TrimSuffix(Prefix, "/"),
		"--storage-media-type=application/json", "--watch-cache=false",

		// Turn off background work.
		"--etcd-compaction-interval=0", "--etcd-count-metric-poll-period=0", "--etcd-db-metric-poll-interval=0",
		"--endpoint-reconciler-type=none", "--feature-gates=" + s.featureGates(), "--profiling=false",
		"--enable-priority-and-fairness=false", "--max-requests-inflight=0", "--max-mutating-requests-inflight=0",
	}, s.options.Flags)
}

// WithLoader runs a program through the dynamic loader next to it, if there is one. kube-apiserver
// needs no library but glibc's loader, which the release archive includes for systems without it.
func WithLoader(program string) []string {
	if loader, err := exec.LookPath(filepath.Join(filepath.Dir(program), "ld.so")); err == nil {
		return []string{loader, program}
	}
	return []string{program}
}

// runChild starts a process that dies with this one, and writes its output to apiserver.log. It returns
// a channel that is closed on exit, and a function that returns the last line of output.
func (s *Server) runChild(command, environment []string) (<-chan struct{}, func() string, error) {
	log, err := os.Create(s.path("apiserver.log"))
	if err != nil {
		return nil, nil, err
	}
	defer log.Close()
	if s.options.Wrap != nil {
		command = s.options.Wrap(command)
	}
	child := exec.Command(command[0], command[1:]...)
	if child.Path, err = filepath.Abs(child.Path); err != nil {
		return nil, nil, err
	}
	child.Dir, child.Env, child.Stderr = s.options.Dir, append(os.Environ(), environment...), log
	child.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	started, ended := make(chan error), make(chan struct{})
	go func() {
		runtime.LockOSThread()                                           // the parent-death signal is tied to this thread
		unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(timerSlack), 0, 0, 0) // the child inherits it
		started <- child.Start()
		child.Wait()
		close(ended)
	}()
	if err := <-started; err != nil {
		return nil, nil, err
	}
	s.child = child.Process.Pid
	s.closers = append(s.closers, func() { child.Process.Kill(); <-ended })
	return ended, func() string {
		text, _ := os.ReadFile(log.Name())
		text = bytes.TrimSpace(text)
		return string(text[bytes.LastIndexByte(text, '\n')+1:])
	}, nil
}
