package sandbox

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"stopgap.dev/sandbox/internal/application"
	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/isolate"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
)

// appStub is the server of app-stub. See docs/internals/stubs.md.
type appStub struct {
	command string
	router  *application.Router
	running atomic.Pointer[appProcess] // nil before the first start
}

type appProcess struct {
	*process.Process
	ports []uint16
}

// openApplication sets up the cluster's network and starts the stub. It does nothing without one.
func (s *sandbox) openApplication(command string) error {
	if command == "" {
		return nil
	}
	s.app = &appStub{command: command, router: application.NewRouter(s.identifyCaller)}
	if err := isolate.UseResolver(filepath.Join(s.private, resolvConf)); err != nil {
		return protocol.InputErrorf("app-stub cannot replace the resolver's configuration: %v", err)
	}
	if err := s.app.router.AddNetwork(process.DefaultThread); err != nil {
		return fmt.Errorf("setting up the network for app-stub: %w", err)
	}
	// Without TIME_WAIT, even a stub that does not set SO_REUSEADDR can start again at once.
	os.WriteFile("/proc/sys/net/ipv4/tcp_max_tw_buckets", []byte("0"), 0)
	return s.startApplication()
}

// stopApplication kills the stub, so that it keeps nothing in memory for the next run.
func (s *sandbox) stopApplication() {
	if p := s.app.process(); p != nil {
		p.Kill(process.NewTree(s.lastingPIDs))
	}
}

// process returns nil if there is no stub.
func (a *appStub) process() *appProcess {
	if a == nil {
		return nil
	}
	return a.running.Load()
}

// startApplication starts the stub, and waits until it is idle and listens. Time may pass.
func (s *sandbox) startApplication() error {
	p, err := s.clock.Start(process.DefaultThread, []string{"sh", "-c", s.app.command}, s.stubs.environment(appKind), nil)
	if err != nil {
		return err
	}
	s.app.running.Store(&appProcess{Process: p})
	s.detector.SetApplication(p.PID())
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var addresses []netip.AddrPort
	for began := s.clock.Now(); ; {
		if _, err := s.detector.Await(ctx, nil); err != nil {
			return protocol.InputErrorf("app-stub did not become idle within a minute")
		}
		if err := s.checkApplication(); err != nil {
			return err
		}
		if addresses = process.ListeningAddresses(p.PID()); len(addresses) > 0 {
			break
		}
		waited := s.clock.Now().Sub(began)
		if waited > 30*time.Second {
			return protocol.InputErrorf("app-stub listens at no TCP port; it must listen on 127.0.0.1 at the ports of the application's containers")
		}
		if err := s.clock.Advance(20*time.Millisecond + waited/10); err != nil {
			return err
		}
	}
	var ports []uint16
	for _, address := range addresses {
		if address.Addr().Unmap() != netip.AddrFrom4([4]byte{127, 0, 0, 1}) {
			return protocol.InputErrorf("app-stub listens on %s; it must listen on 127.0.0.1:%d, because Stopgap serves the other addresses", address, address.Port())
		}
		ports = append(ports, address.Port())
	}
	s.app.running.Store(&appProcess{p, ports})
	return s.updateRoutes()
}

// checkApplication fails if the stub has exited, which would look like a bug of the controller.
func (s *sandbox) checkApplication() error {
	if p := s.app.process(); p != nil && p.Exited() {
		return protocol.InputErrorf("app-stub exited with code %d: %s", p.ExitCode(), p.lastOutput())
	}
	return nil
}

func (p *appProcess) lastOutput() string {
	if lines := p.Output.Lines(8); len(lines) > 1 {
		return "\n  " + strings.Join(lines, "\n  ")
	}
	return p.Output.LastLine()
}

// updateRoutes applies the current Services and Pods to the network.
func (s *sandbox) updateRoutes() error {
	if s.app == nil {
		return nil
	}
	if _, err := s.snapshots.Refresh(); err != nil {
		return err
	}
	if err := s.app.router.Update(s.snapshots.Objects, s.app.process().ports); err != nil {
		return protocol.InputErrorf("app-stub: %v", err)
	}
	return nil
}

// beforeEvent lets a controller that sees a ready Pod connect to it at once.
func (r *run) beforeEvent(groupKind string) {
	if r.sandbox.app != nil && (groupKind == "/Pod" || groupKind == "/Service") {
		defer r.session.Busy()()
		r.check(r.sandbox.updateRoutes())
	}
}

// identifyCaller decides how to serve a connection. The calls of stubs are only forwarded: they are
// not the controller's, and may happen while a write holds the run's lock.
func (s *sandbox) identifyCaller(client net.Conn, network int) application.Caller {
	session := s.proxy.Session()
	defer session.Busy()() // isStub waits for the idle detector
	caller := application.Caller{
		BlocksIdle: session == nil || network == 0 && s.isStub(client),
		Intercept:  func(_ application.Target, stub http.Handler) http.Handler { return stub },
		Relay:      func(client, server net.Conn) { relayBytes(client, server, nil) },
		Failed:     func(error) {},
	}
	if caller.BlocksIdle {
		return caller
	}
	caller.Intercept = func(to application.Target, stub http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			if network > 0 {
				q.RemoteAddr = relaySource + ":0" // as for the same process's API requests
			}
			session.Call(w, q, to, stub)
		})
	}
	caller.Relay = func(client, server net.Conn) {
		relayBytes(client, server, func() {
			defer session.Busy()()
			if s.stubs.haveChanged() { // a webhook that only reads must not wait for the lock
				s.recordExternal()
			}
		})
	}
	caller.Failed = func(err error) {
		defer session.Busy()()
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		s.detector.Await(ctx, nil) // the stub may still be printing the reason
		session.Host().(*run).stop(protocol.InputErrorf("app-stub did not respond to %v; its output: %s", err, s.app.process().lastOutput()))
	}
	return caller
}

// isStub reports whether the client of a connection belongs to a stub or the dependency.
func (s *sandbox) isStub(client net.Conn) bool {
	inode := s.detector.PeerInode(client)
	return slices.ContainsFunc(process.Children(os.Getpid()), func(pid int) bool {
		variables, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid))
		return strings.Contains(string(variables), directoryVariable+"="+s.stubs.root) && process.SocketInodes(pid)[inode]
	})
}

// Call implements proxy.Host. A rejected call is a change only if it changes the external state.
func (r *run) Call(w *protocol.WriteRecord, uri string, perform func(context.Context)) {
	if perform(r.ctx); w.Code < http.StatusBadRequest {
		text := w.Verb + " " + uri
		r.state.Execs = append(r.state.Execs, &protocol.ExecRecord{CalledKind: w.Kind, Pod: w.Namespace + "/" + w.Name, Command: text})
		r.journal.changes = append(r.journal.changes, convergence.Change{
			Object: convergence.Object{GroupKind: "/" + w.Kind, Namespace: w.Namespace, Name: w.Name},
			Path:   "call:" + w.Verb + " " + w.Subresource, Value: text,
		})
	}
	r.observeExternal()
}

// statelessNote warns of a stub that keeps its state in memory, where no oracle sees it.
func (r *run) statelessNote() []string {
	isCall := func(e *protocol.ExecRecord) bool { return e.CalledKind != "" }
	if r.hasAppFiles || !slices.ContainsFunc(r.state.Execs, isCall) {
		return nil
	}
	return []string{"app-stub wrote no file in $" + directoryVariable + ", so its state is not compared"}
}
