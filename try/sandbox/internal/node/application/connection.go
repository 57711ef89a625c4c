package application

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"time"

	"stopgap.dev/sandbox/internal/host/lockstep"
)

// TargetHeader names the Service or Pod that an HTTP request addressed.
const TargetHeader = "Stopgap-Target"

var (
	// The inline commands of Redis, such as "GET key", lack the version.
	requestLine = regexp.MustCompile(`^[A-Z]+ \S+ HTTP/1\.[01]\r?\n`)
	// startOfLine matches text that more bytes may turn into a request line.
	startOfLine = regexp.MustCompile(`^([A-Z]{0,7}|[A-Z]{3,7} (/\S*( [HTP/1.0]*\r?)?)?)$`)
)

// Handler serves the connections of a Router.
type Handler interface {
	// Call serves an HTTP request; see lockstep.ServeHTTP.
	Call(x *lockstep.Exchange, stub Stub) *lockstep.Response
	// Relay copies the bytes of another protocol in both directions, until the server is done.
	Relay(client, server *lockstep.Conn, to Target)
	// Responded receives the HTTP status of each response of the stub.
	Responded(x *lockstep.Exchange, code int)
	// Failed receives the reason why the stub did not respond.
	Failed(error)
}

// Stub is the way to the stub for one connection. It gets a new connection for each HTTP request, so it
// needs to serve only one at a time.
type Stub struct {
	listenerKey
	router *Router
}

// serveStub passes a connection to the Handler.
func (r *Router) serveStub(client *lockstep.Conn, key listenerKey) {
	// A client that stays silent may expect the stub to speak first. Connecting it at once would let a
	// spare connection of an HTTP client block a simple stub.
	if len(client.Buffered()) == 0 && !r.isHTTP[key.port] {
		r.world.Wait(lockstep.Last, lockstep.Always)
	}
	if len(client.Buffered()) > 0 || r.isHTTP[key.port] {
		r.world.Wait(lockstep.Immediate, func() bool { return client.Ended() || !startOfLine.Match(client.Buffered()) })
	}
	stub := Stub{key, r}
	if requestLine.Match(client.Buffered()) {
		r.isHTTP[key.port] = true
		lockstep.ServeHTTP(client, nil, func(x *lockstep.Exchange) *lockstep.Response { return r.Handler.Call(x, stub) })
	} else if client.Ended() && len(client.Buffered()) == 0 {
		return
	} else if server, err := stub.dial(); err == nil {
		r.Handler.Relay(client, server, key.Target)
	} else {
		r.Handler.Failed(err)
	}
}

// dial connects to the stub from the address that the client has called.
func (s Stub) dial() (*lockstep.Conn, error) {
	return s.router.world.Dial(nil, s.address.Addr(), lockstep.Loopback(s.port))
}

func (s Stub) send(x *lockstep.Exchange) (*lockstep.Conn, error) {
	server, err := s.dial()
	if err == nil {
		x.Header.Set(TargetHeader, s.Target.String())
		x.Forward(server)
	}
	return server, err
}

func (s Stub) fail(x *lockstep.Exchange, err error) *lockstep.Response {
	s.router.Handler.Failed(fmt.Errorf("%s %s %s: %w", x.Method, s.Target, x.URL.Path, err))
	return &lockstep.Response{Code: http.StatusBadGateway}
}

// callLimit is the virtual time that the stub may take for a mutating call.
const callLimit = time.Hour

// Await sends a request, and runs the system until the whole response has arrived.
func (s Stub) Await(x *lockstep.Exchange) *lockstep.Response {
	server, err := s.send(x)
	if err != nil {
		return s.fail(x, err)
	}
	defer server.Close()
	server.ReadTimeout = callLimit
	response, err := lockstep.ReadResponse(server, x.Request)
	if err != nil {
		return s.fail(x, err)
	}
	s.router.Handler.Responded(x, response.Code)
	return response
}

// Stream sends a request, and passes on the response as it arrives, which may be never. It returns nil
// unless the stub fails.
func (s Stub) Stream(x *lockstep.Exchange) *lockstep.Response {
	server, err := s.send(x)
	if err != nil {
		return s.fail(x, err)
	}
	defer server.Close()
	w := s.router.world
	w.Wait(lockstep.Reply, func() bool { return server.Readable() || x.Conn.Ended() })
	if !server.Readable() {
		return nil
	}
	reader := bufio.NewReader(server)
	response, err := http.ReadResponse(reader, x.Request)
	if err != nil {
		return s.fail(x, err)
	}
	s.router.Handler.Responded(x, response.StatusCode)
	if response.StatusCode != http.StatusSwitchingProtocols {
		response.Close = true
		response.Write(x.Stream)
		return nil
	}
	response.Body = nil
	response.Write(x.Stream)
	io.CopyN(x.Stream, reader, int64(reader.Buffered()))
	s.router.Handler.Relay(x.Conn, server, s.Target)
	return nil
}
