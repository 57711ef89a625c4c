package upstream

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/host/lockstep"
)

// webhookTimeout is the longest that a webhook configuration may set. Here it is virtual time.
const webhookTimeout = 30 * time.Second

// tunnels holds kube-apiserver's connections to webhooks. They carry TLS, which hides where a message
// ends, so bytes are passed on only once their sender is idle.
type tunnels struct {
	activity chan struct{} // signals input

	mu  sync.Mutex
	all []*tunnel
}

type tunnel struct {
	client net.Conn
	to     apiserver.Service

	// Guarded by tunnels.mu.
	input   []byte
	isEnded bool

	webhook *lockstep.Conn // nil until it is connected
	user    *call          // the last one that has sent bytes
}

// serve implements apiserver.Options.Tunnel.
func (ts *tunnels) serve(client net.Conn, to apiserver.Service) {
	t := &tunnel{client: client, to: to}
	ts.change(func() { ts.all = append(ts.all, t) })
	buffer := make([]byte, 32<<10)
	for !t.isEnded {
		n, err := client.Read(buffer)
		ts.change(func() {
			t.input = append(t.input, buffer[:n]...)
			t.isEnded = err != nil
		})
	}
}

func (ts *tunnels) change(f func()) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	f()
	select {
	case ts.activity <- struct{}{}:
	default:
	}
}

func (ts *tunnels) list() []*tunnel {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	return slices.Clone(ts.all)
}

func (ts *tunnels) close(t *tunnel) {
	t.client.Close()
	if t.webhook != nil {
		t.webhook.Close()
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.all = slices.DeleteFunc(ts.all, func(other *tunnel) bool { return other == t })
}

// CloseWebhooks closes the server's connections to webhooks.
func (c *Client) CloseWebhooks() {
	for _, t := range c.tunnels.list() {
		c.tunnels.close(t)
	}
}

// send makes a request, and meanwhile lets the controller serve the server's calls.
func (c *Client) send(one *call) *Response {
	if c.returnOutput(func(t *tunnel) bool { return t.user == nil }) { // the webhook has closed an idle connection
		c.Server.Sync()
	}
	done := make(chan *Response, 1)
	go func() { done <- c.roundTrip(one.Request) }()
	isMine := func(t *tunnel) bool { return t.user == one }
	isCallingWebhook := func() bool { return slices.ContainsFunc(c.tunnels.list(), isMine) }
	hasOutput := func() bool {
		return slices.ContainsFunc(c.tunnels.list(), func(t *tunnel) bool { return isMine(t) && t.webhook.Readable() })
	}
	for {
		if !isCallingWebhook() {
			select {
			case response := <-done:
				return response
			case <-c.tunnels.activity:
			}
		}
		c.Server.Sync()
		hasInput := c.passInput(one)
		if len(done) > 0 {
			break
		}
		if !isCallingWebhook() {
			continue
		}
		hasTimedOut := false
		c.World.Together(func() {
			if hasInput { // the server may have more to say, so no time must pass yet
				c.World.Await(0, lockstep.Always)
			} else {
				hasTimedOut = !c.World.Await(webhookTimeout, hasOutput)
			}
		})
		if hasOutput() {
			c.nextUID()
		}
		c.returnOutput(isMine)
		for _, t := range c.tunnels.list() {
			if hasTimedOut && isMine(t) {
				c.tunnels.close(t)
			}
		}
	}
	for _, t := range c.tunnels.list() {
		if isMine(t) {
			t.user = nil
		}
	}
	return <-done
}

// passInput connects new tunnels and passes on the server's bytes. It reports whether there were any.
func (c *Client) passInput(one *call) (hadInput bool) {
	for _, t := range c.tunnels.list() {
		c.tunnels.mu.Lock()
		input, isEnded := t.input, t.isEnded
		t.input = nil
		c.tunnels.mu.Unlock()
		switch {
		case t.webhook == nil && !isEnded:
			c.webhookCalls++
			hadInput = true
			network, port := c.Route(t.to)
			webhook, err := c.World.Dial(network, netip.Addr{}, lockstep.Loopback(port))
			if err != nil {
				fmt.Fprintf(t.client, "HTTP/1.1 502 %v\r\n\r\n", err) // the API error quotes the reason phrase
				c.tunnels.close(t)
				continue
			}
			t.webhook, t.user = webhook, one
			io.WriteString(t.client, "HTTP/1.1 200 OK\r\n\r\n")
		case t.webhook != nil && len(input) > 0:
			t.webhook.Write(input)
			t.user = one
			c.webhookCalls++
			hadInput = true
		}
		if isEnded {
			c.tunnels.close(t)
		}
	}
	return hadInput
}

// returnOutput passes the bytes of the selected webhooks to the server, and reports whether any had
// bytes or has closed its connection.
func (c *Client) returnOutput(selects func(*tunnel) bool) (hadOutput bool) {
	for _, t := range c.tunnels.list() {
		if t.webhook == nil || !selects(t) || !t.webhook.Readable() {
			continue
		}
		io.CopyN(t.client, t.webhook, int64(len(t.webhook.Buffered())))
		hadOutput = true
		if t.webhook.Ended() {
			c.tunnels.close(t)
		}
	}
	return hadOutput
}
