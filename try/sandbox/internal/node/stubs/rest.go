package stubs

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"path/filepath"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/node/restapi"
	"stopgap.dev/sandbox/internal/protocol"
)

// restFile has the items of rest-api, which are thus saved and compared like the files of an app-stub.
const restFile = appKind + "/api"

// restStub serves rest-api within the sandbox, so it needs no interpreter.
type restStub struct {
	stubs     *Stubs
	api       *restapi.API
	ports     []uint16
	tlsConfig func(names ...string) (func() *tls.Config, error)
}

func newRestStub(s *Stubs, settings *protocol.RestApi, c Config) (*restStub, error) {
	api, err := restapi.New(settings, c.Seed, c.World.Now)
	if err != nil {
		return nil, protocol.InputErrorf("rest-api: %v", err)
	}
	stub := &restStub{stubs: s, api: api, ports: []uint16{80, 443}, tlsConfig: c.TLS}
	if settings.Port != nil {
		stub.ports = []uint16{uint16(settings.GetPort())}
	}
	return stub, nil
}

func (a *restStub) load(saved files) error {
	if err := a.api.Load(saved[restFile].Data); err != nil {
		return fmt.Errorf("restoring the items of rest-api: %w", err)
	}
	return nil
}

// serve implements application.Servers.Imitate.
func (a *restStub) serve(client *lockstep.Conn, to application.Target) {
	a.stubs.world.Wait(lockstep.Immediate, client.Readable)
	start := client.Buffered()
	hasRequest := false
	lockstep.ServeHTTP(client, func() *tls.Config { return a.tlsFor(to) }, func(x *lockstep.Exchange) *lockstep.Response {
		hasRequest = true
		r := a.stubs.runOf(client)
		if r != nil && proxy.IsMutating(x) {
			return r.session.Call(x, to, func() *lockstep.Response { return a.respond(x) })
		}
		if r != nil {
			if failure := r.session.Reading(x, to, r.config.State.External); failure != nil {
				return failure
			}
		}
		return a.respond(x)
	})
	switch r := a.stubs.runOf(client); {
	case r == nil || hasRequest || len(start) == 0:
	case lockstep.StartsTLS(start):
		r.calls.failed["the controller left a TLS connection to `rest-api` without a request; use http://, or let it trust the "+
			"cluster's authority, as with `env: [SSL_CERT_FILE=/var/run/secrets/kubernetes.io/serviceaccount/ca.crt]`"] = true
	default:
		r.calls.failed["the controller sent something other than HTTP/1.1 to `rest-api`"] = true
	}
}

// tlsFor has a certificate for whichever name the client asks for.
func (a *restStub) tlsFor(to application.Target) *tls.Config {
	return &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		config, err := a.tlsConfig(cmp.Or(hello.ServerName, to.Name))
		if err != nil {
			return nil, err
		}
		return config(), nil
	}}
}

func (a *restStub) respond(x *lockstep.Exchange) *lockstep.Response {
	s := a.stubs
	answer := a.api.Serve(restapi.Request{Method: x.Method, URL: x.URL, ContentType: x.Header.Get("Content-Type"), Body: x.Payload})
	if answer.MayHaveChanged {
		s.filesTurns = unknownTurns
		if err := os.WriteFile(filepath.Join(s.directories.root, restFile), a.api.Save(), 0o644); err != nil && s.run != nil {
			s.run.config.Fail(fmt.Errorf("saving the items of rest-api: %w", err))
		}
	}
	if r := s.runOf(x.Conn); r != nil {
		r.calls.noteStatus(x, answer.Code)
		if answer.IsGuess {
			r.noteGuess(x, answer.Code)
		}
		if answer.IsFixed && proxy.IsMutating(x) {
			r.calls.hasFixedWrite = true
		}
		if answer.EmptyList != "" {
			r.calls.emptyLists[call{x.Method, x.URL.Path}] = answer.EmptyList
		}
		if answer.Problem != "" {
			r.calls.unanswered[call{x.Method, x.URL.Path}] = answer.Problem
		} else if answer.MayHaveChanged && answer.Location == "" { // an earlier 404 was thus the right answer
			delete(r.calls.unanswered, call{http.MethodGet, x.URL.Path})
		}
	}
	header := http.Header{"Content-Type": {answer.ContentType}}
	if answer.Location != "" {
		scheme := "http://"
		if _, isTLS := x.Stream.(*tls.Conn); isTLS {
			scheme = "https://"
		}
		header.Set("Location", scheme+x.Host+answer.Location)
	}
	return &lockstep.Response{Code: answer.Code, Header: header, Body: answer.Body}
}
