package sandbox

import (
	"net/http"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"stopgap.dev/sandbox/internal/application"
	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/isolate"
	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/proxy"
)

// appStub is the server of app-stub. It implements application.Handler. See docs/internals/stubs.md.
type appStub struct {
	server
	sandbox *sandbox
	ports   []uint16
}

// openRouter sets up the cluster's DNS and network, if the sandbox is isolated.
func (s *sandbox) openRouter() error {
	if !s.isolated {
		return nil
	}
	if s.resolverErr = isolate.UseResolver(filepath.Join(s.private, resolvConf)); s.resolverErr != nil {
		return nil
	}
	s.router = application.NewRouter(s.world)
	s.router.API = s.serveAPI
	return s.router.AddNetwork(nil)
}

// openApplication does nothing without a stub.
func (s *sandbox) openApplication(command string) error {
	if command == "" {
		return nil
	}
	if s.router == nil {
		return protocol.InputErrorf("app-stub cannot replace the resolver's configuration: %v", s.resolverErr)
	}
	s.app = &appStub{server: server{key: "app-stub", kind: appKind, command: command}, sandbox: s}
	s.router.Handler = s.app
	return nil
}

// startApplication starts the stub, and waits until it is idle and listens. Time may pass.
func (s *sandbox) startApplication() error {
	var addresses []netip.AddrPort
	err := s.startServer(&s.app.server, func(listening []netip.AddrPort) error {
		if addresses = listening; len(addresses) == 0 {
			return protocol.InputErrorf("app-stub listens at no TCP port; it must listen on 127.0.0.1 at the ports of the application's containers")
		}
		return nil
	})
	if err != nil {
		return err
	}
	s.app.ports = nil
	for _, address := range addresses {
		if address != lockstep.Loopback(address.Port()) {
			return protocol.InputErrorf("app-stub listens on %s; it must listen on 127.0.0.1:%d, because Stopgap serves the other addresses", address, address.Port())
		}
		s.app.ports = append(s.app.ports, address.Port())
	}
	return s.updateRoutes()
}

// updateRoutes applies the current Services and Pods to the network.
func (s *sandbox) updateRoutes() error {
	if s.app == nil {
		return nil
	}
	if _, err := s.snapshots.Refresh(); err != nil {
		return err
	}
	if err := s.router.Update(s.snapshots.Objects(), s.app.ports); err != nil {
		return protocol.InputErrorf("app-stub: %v", err)
	}
	return nil
}

// BeforeEvent implements proxy.Host. It lets a controller that sees a ready Pod connect to it at once.
func (r *run) BeforeEvent(groupKind string) {
	if groupKind == "/Pod" || groupKind == "/Service" {
		r.check(r.sandbox.updateRoutes())
	}
}

// runOf returns the run whose controller has made a connection, or nil. The calls of stubs are only
// forwarded.
func (a *appStub) runOf(client *lockstep.Conn) *run {
	if client.Owner != nil && client.Owner.Role != lockstep.Controller {
		return nil
	}
	return a.sandbox.currentRun()
}

func (a *appStub) Call(x *lockstep.Exchange, stub application.Stub) *lockstep.Response {
	r := a.runOf(x.Conn)
	if r != nil && proxy.IsMutating(x) {
		return r.session.Call(x, stub.Target, func() *lockstep.Response { return stub.Await(x) })
	} else if r != nil {
		r.session.Reading(x, stub.Target)
	}
	return stub.Stream(x)
}

func (a *appStub) Relay(client, server *lockstep.Conn) {
	a.sandbox.world.Relay(client, server, func() {
		if r := a.runOf(client); r != nil && a.sandbox.stubs.haveChanged() {
			r.RecordExternal()
		}
	})
}

func (a *appStub) Failed(err error) {
	if r := a.sandbox.currentRun(); r != nil {
		r.stop(protocol.InputErrorf("app-stub did not respond to %v; its output: %s", err, a.lastOutput()))
	}
}

// Called implements proxy.Host. A rejected call is a change only if it changes the external state.
func (r *run) Called(w *protocol.WriteRecord, uri string) {
	if w.Code < http.StatusBadRequest {
		text := strings.ToValidUTF8(w.Verb+" "+uri, "\uFFFD")
		r.state.Execs = append(r.state.Execs, &protocol.ExecRecord{CalledKind: w.Kind, Pod: w.Namespace + "/" + w.Name, Command: text, Times: r.timesIn(text)})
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
