package lockstep

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
)

// Response is a complete HTTP response. Responses may be shared, so callers must not modify one.
type Response struct {
	Code   int
	Header http.Header
	Body   []byte
}

// Exchange is a complete HTTP request and its connection.
type Exchange struct {
	*http.Request
	Payload []byte // the request's body
	Conn    *Conn

	// A handler that takes over the connection uses these, which may add TLS to Conn.
	Stream net.Conn
	Reader *bufio.Reader
}

// ServeHTTP serves HTTP/1.1 in the task of c, with TLS if config is not nil and the client starts it.
// The execution of a request and the delivery of its response are separate steps. handle returns nil
// if it has used the connection itself, or to close it. HTTP/2 would hide that order in its frames.
func ServeHTTP(c *Conn, config func() *tls.Config, handle func(*Exchange) *Response) {
	var stream net.Conn = c
	c.world.Wait(Immediate, c.Readable)
	if config != nil && StartsTLS(c.in) {
		stream = tls.Server(c, config())
		defer stream.Close()
	}
	reader := bufio.NewReader(stream)
	for {
		q, err := http.ReadRequest(reader)
		if err != nil {
			return
		}
		if strings.EqualFold(q.Header.Get("Expect"), "100-continue") {
			q.Header.Del("Expect")
			io.WriteString(stream, "HTTP/1.1 100 Continue\r\n\r\n")
		}
		x := &Exchange{Request: q, Conn: c, Stream: stream, Reader: reader}
		if x.Payload, err = io.ReadAll(q.Body); err != nil {
			return
		}
		c.world.Wait(Execution, Always)
		response := handle(x)
		if response == nil {
			return
		}
		c.world.Wait(Reply, Always)
		x.Send(response)
		if q.Close {
			return
		}
	}
}

// StartsTLS reports whether the first bytes of a client begin a TLS handshake.
func StartsTLS(start []byte) bool {
	const handshakeRecord = 0x16
	return bytes.HasPrefix(start, []byte{handshakeRecord})
}

// Send writes a response in one piece.
func (x *Exchange) Send(r *Response) {
	var text bytes.Buffer
	fmt.Fprintf(&text, "HTTP/1.1 %d %s\r\n", r.Code, http.StatusText(r.Code))
	hasBody := x.Method != http.MethodHead
	replaced := map[string]bool{"Content-Length": hasBody, "Transfer-Encoding": true, "Connection": true}
	r.Header.WriteSubset(&text, replaced)
	if x.Close {
		text.WriteString("Connection: close\r\n")
	}
	if hasBody {
		text.WriteString("Content-Length: " + strconv.Itoa(len(r.Body)) + "\r\n")
	}
	text.WriteString("\r\n")
	if hasBody {
		text.Write(r.Body)
	}
	x.Stream.Write(text.Bytes())
}

// Forward writes the request to another server, with a Content-Length because simple servers cannot
// read chunks.
func (x *Exchange) Forward(to *Conn) error {
	q := x.Clone(x.Context())
	q.Body, q.TransferEncoding = nil, nil
	q.ContentLength = int64(len(x.Payload))
	q.Close = q.Header.Get("Upgrade") == ""
	if len(x.Payload) > 0 {
		q.Body = io.NopCloser(bytes.NewReader(x.Payload))
	}
	return q.Write(to)
}

// ReadResponse reads a whole response to q.
func ReadResponse(from *Conn, q *http.Request) (*Response, error) {
	r, err := http.ReadResponse(bufio.NewReader(from), q)
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(r.Body)
	return &Response{Code: r.StatusCode, Header: r.Header, Body: body}, err
}
