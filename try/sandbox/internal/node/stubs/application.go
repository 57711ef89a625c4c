package stubs

import (
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/node/podnet"
	"stopgap.dev/sandbox/internal/protocol"
)

// appStub is the server of app-stub. It implements application.Handler.
type appStub struct {
	server
	stubs *Stubs
}

// start starts the stub, and waits until it is idle and listens. Time may pass.
func (a *appStub) start() error {
	if err := a.server.start(a.checkListening); err != nil {
		return err
	}
	for _, address := range a.addresses {
		if address != lockstep.Loopback(address.Port()) {
			return protocol.InputErrorf("app-stub listens on %s; it must listen on 127.0.0.1:%d, because Stopgap serves the other addresses",
				address, address.Port())
		}
	}
	return a.stubs.UpdateRoutes()
}

func (a *appStub) checkListening() error {
	if len(a.addresses) == 0 {
		return protocol.InputErrorf("app-stub listens at no TCP port; it must listen on 127.0.0.1 at the ports of the application's containers")
	}
	return nil
}

func (a *appStub) Call(x *lockstep.Exchange, stub application.Stub) *lockstep.Response {
	r := a.stubs.runOf(x.Conn)
	if r == nil {
		return stub.Stream(x)
	}
	if proxy.IsMutating(x) {
		return r.session.Call(x, stub.Target, func() *lockstep.Response { return stub.Await(x) })
	}
	if failure := r.session.Reading(x, stub.Target, r.config.State.External); failure != nil {
		return failure
	}
	return stub.Stream(x)
}

func (a *appStub) Relay(client, server *lockstep.Conn, to application.Target) {
	a.world.Relay(client, server, &lockstep.RelayHooks{
		AtBoundary: func() {
			if r := a.stubs.runOf(client); r != nil && a.stubs.haveFilesChanged() {
				r.RecordExternal()
			}
		},
		Loses: func(request []byte) bool {
			r := a.stubs.runOf(client)
			if r == nil {
				return false
			}
			r.lastCommand = &proxy.Command{Label: podnet.LabelOf(request), To: to.String(), ShowsEffect: true}
			return r.session.LosesCommand(*r.lastCommand, r.config.State.External)
		},
	})
}

func (a *appStub) Responded(x *lockstep.Exchange, code int) {
	if r := a.stubs.runOf(x.Conn); r != nil {
		r.calls.noteStatus(x, code)
	}
}

func (a *appStub) Failed(err error) {
	if r := a.stubs.run; r != nil {
		r.config.Fail(protocol.InputErrorf("app-stub did not respond to %v; its output: %s", err, a.lastOutput()))
	}
}
