package application

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"os"
	"regexp"
	"sync"
	"time"
)

// TargetHeader names the Service or Pod that an HTTP request addressed.
const TargetHeader = "Stopgap-Target"

// greetingDelay is the real time after which a silent caller that blocks idleness is connected.
const greetingDelay = 200 * time.Millisecond

var (
	// The inline commands of Redis, such as "GET key", lack the version.
	requestLine = regexp.MustCompile(`^[A-Z]+ \S+ HTTP/1\.[01]\r?\n`)
	// startOfLine matches text that more bytes may turn into a request line.
	startOfLine = regexp.MustCompile(`^([A-Z]{1,7}|[A-Z]{3,7} (/\S*( [HTP/1.0]*\r?)?)?)$`)
	discardLog  = log.New(io.Discard, "", 0)
)

// ConnectSilent connects the clients whose protocol is still unknown to the stub, which may speak
// first. Call it when the system is idle. It reports whether there were any.
//
// Connecting them at once would let a spare connection of an HTTP client block a simple stub.
func (r *Router) ConnectSilent() (found bool) {
	for client := range r.silent.Range {
		if _, ok := r.silent.LoadAndDelete(client); ok {
			client.(net.Conn).SetReadDeadline(time.Now())
			found = true
		}
	}
	return found
}

// serve returns when the connection is over.
func (r *Router) serve(socket net.Conn, key listenerKey) {
	caller := r.identify(socket, key.network)
	client := &connection{Conn: socket, reader: bufio.NewReaderSize(socket, 64<<10), closed: make(chan struct{})}
	if _, isHTTP := r.isHTTP.Load(key.port); !isHTTP && caller.BlocksIdle {
		socket.SetReadDeadline(time.Now().Add(greetingDelay))
	} else if !isHTTP {
		r.silent.Store(socket, nil)
	}
	start, err := client.start()
	r.silent.Delete(socket)
	if socket.SetReadDeadline(time.Time{}); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		return
	}
	if requestLine.Match(start) {
		r.isHTTP.Store(key.port, nil)
		(&http.Server{Handler: caller.Intercept(key.Target, key.forwarder(caller.Failed)), ErrorLog: discardLog}).Serve(client)
		return
	}
	server, err := key.dial(context.Background(), "", "")
	if err != nil {
		caller.Failed(err)
		return
	}
	defer server.Close()
	caller.Relay(client, server)
}

// dial connects to the stub from the address that the client has called.
func (k listenerKey) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: k.address.Addr().AsSlice()}}
	return dialer.DialContext(ctx, "tcp4", fmt.Sprint("127.0.0.1:", k.port))
}

// forwarder uses a new connection for each request, so the stub needs to serve only one at a time.
func (k listenerKey) forwarder(failed func(error)) http.Handler {
	return &httputil.ReverseProxy{
		Rewrite: func(q *httputil.ProxyRequest) {
			q.Out.URL.Scheme, q.Out.URL.Host, q.Out.URL.RawQuery = "http", "stub", q.In.URL.RawQuery
			q.Out.Header.Set(TargetHeader, k.Target.String())
		},
		Transport: &http.Transport{DialContext: k.dial, DisableKeepAlives: true, DisableCompression: true},
		ErrorLog:  discardLog,
		ErrorHandler: func(w http.ResponseWriter, q *http.Request, err error) {
			if q.Context().Err() == nil {
				failed(fmt.Errorf("%s %s %s: %w", q.Method, k.Target, q.URL.Path, err))
			}
			w.WriteHeader(http.StatusBadGateway)
		},
	}
}

// connection is a client's connection, and a net.Listener that accepts only that.
type connection struct {
	net.Conn
	reader     *bufio.Reader
	isAccepted bool
	closing    sync.Once
	closed     chan struct{}
}

// start returns the first bytes without consuming them.
func (c *connection) start() (start []byte, err error) {
	for err == nil && (len(start) == 0 || startOfLine.Match(start)) {
		_, err = c.reader.Peek(len(start) + 1)
		start, _ = c.reader.Peek(c.reader.Buffered())
	}
	return start, err
}

func (c *connection) Read(b []byte) (int, error) { return c.reader.Read(b) }

func (c *connection) Close() error {
	c.closing.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

func (c *connection) Addr() net.Addr { return c.LocalAddr() }

func (c *connection) Accept() (net.Conn, error) {
	if !c.isAccepted {
		c.isAccepted = true
		return c, nil
	}
	<-c.closed
	return nil, net.ErrClosed
}
