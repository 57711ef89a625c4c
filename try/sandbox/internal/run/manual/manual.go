// Package manual serves a client that chooses every action itself, instead of requesting runs. See
// ControlRequest in try/sandbox/sandbox.proto.
package manual

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/transport"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/builtin"
	"stopgap.dev/sandbox/internal/cluster/snapshot"
	"stopgap.dev/sandbox/internal/cluster/upstream"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/node/deployment"
	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/node/stubs"
	"stopgap.dev/sandbox/internal/protocol"
)

// idleTimeout is the real time that processes get to become idle after an action.
const idleTimeout = 2 * time.Minute

// Config holds the parts of a sandbox that the client controls. The World must have a virtual clock.
type Config struct {
	Proxy     *proxy.Proxy
	Snapshots *snapshot.Store
	Cluster   *builtin.Cluster
	Shell     stubs.Shell

	Credentials kubelet.Credentials
	// Start starts the controller, whose output goes to the writer.
	Start func(deployment.Start, kubelet.Credentials, io.Writer) (*kubelet.Replica, error)
}

// Control is the state of a sandbox that its client controls. It is not safe for concurrent use.
type Control struct {
	config   Config
	world    *lockstep.World
	upstream *upstream.Client

	holding  netip.AddrPort // where requests are held
	held     queue
	programs []program
	now      time.Time         // as last set
	versions map[string]string // the reported resourceVersions, by UID
}

type program struct {
	*kubelet.Replica
	output *process.Tail
}

// Open prepares a port at which the programs' requests are held.
func Open(config Config) (*Control, error) {
	world := config.Proxy.World
	c := &Control{config: config, world: world, upstream: config.Proxy.Upstream, now: world.Now()}
	listener, err := world.Listen(nil, lockstep.Loopback(0), func(conn *lockstep.Conn) {
		lockstep.ServeHTTP(conn, config.Proxy.TLS, c.hold)
	})
	if err != nil {
		return nil, fmt.Errorf("serving held requests: %w", err)
	}
	c.holding = listener.Address
	return c, nil
}

// Do performs one action, and waits until the system is idle. It fails if a started program has exited.
func (c *Control) Do(q *protocol.ControlRequest) (*protocol.Controlled, error) {
	defer time.AfterFunc(idleTimeout, c.world.Abort).Stop()
	reply := &protocol.Controlled{}
	if err := c.perform(q, reply); err != nil {
		return nil, err
	}
	if mayStartWork := q.GetSend().GetMethod() != http.MethodGet; mayStartWork {
		c.world.Settle(lockstep.Always)
		if err := c.world.Err(); err != nil {
			return nil, fmt.Errorf("waiting for the programs to become idle: %w", err)
		}
	}
	if err := c.describePrograms(reply); err != nil {
		return nil, err
	}
	if err := c.describeObjects(reply); err != nil {
		return nil, err
	}
	reply.UnixMs = c.world.Now().UnixMilli()
	reply.Held = c.held.requests()
	return reply, nil
}

func (c *Control) perform(q *protocol.ControlRequest, reply *protocol.Controlled) (err error) {
	switch action := q.Action.(type) {
	case *protocol.ControlRequest_Start_:
		err = c.start(action.Start)
	case *protocol.ControlRequest_KillAll:
		for _, p := range c.programs {
			p.Kill()
		}
		c.programs = nil
	case *protocol.ControlRequest_Send:
		reply.Response, err = c.send(action.Send)
	case *protocol.ControlRequest_Respond:
		err = c.held.respond(action.Respond)
	case *protocol.ControlRequest_Cluster_:
		reply.PodLogs, err = c.config.Cluster.Control(action.Cluster)
	case *protocol.ControlRequest_UnixMs:
		c.setTime(time.UnixMilli(action.UnixMs))
	case *protocol.ControlRequest_Shell:
		reply.Response, err = c.shell(action.Shell)
	}
	return err
}

func (c *Control) start(q *protocol.ControlRequest_Start) error {
	credentials := c.config.Credentials
	if q.HoldRequests {
		credentials.Address = c.holding
	}
	output := &process.Tail{}
	replica, err := c.config.Start(deployment.Start{Command: q.Command}, credentials, output)
	if err != nil {
		return err
	}
	c.programs = append(c.programs, program{Replica: replica, output: output})
	return nil
}

// setTime sets the time of day. An increase also fires the timers on the way.
func (c *Control) setTime(target time.Time) {
	left := target.Sub(c.now)
	for left > 0 && c.world.Err() == nil {
		left -= c.world.Advance(left)
		if left > 0 {
			c.world.Settle(lockstep.Always)
		}
	}
	c.world.Set(target)
	c.now = target
}

func (c *Control) shell(command string) (*protocol.HttpMessage, error) {
	output, code, err := c.config.Shell.RunShell(command, lockstep.Program{})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", command, err)
	}
	if code != 0 {
		return nil, fmt.Errorf("%s: exit status %d: %s", command, code, bytes.TrimSpace(output))
	}
	return &protocol.HttpMessage{Body: output}, nil
}

// hold keeps a request other than a watch waiting until the client responds or its sender disconnects.
func (c *Control) hold(x *lockstep.Exchange) *lockstep.Response {
	if x.URL.Query().Get("watch") == "true" {
		return c.config.Proxy.Handle(x)
	}
	one := c.held.add(&protocol.HttpMessage{
		Method: x.Method, Path: x.URL.RequestURI(), ContentType: x.Header.Get("Content-Type"), Accept: x.Header.Get("Accept"), Body: x.Payload,
	})
	c.world.Wait(lockstep.Immediate, func() bool { return one.response != nil || x.Conn.Ended() })
	if one.response == nil {
		c.held.take(one.request.Id)
		return nil
	}
	return &lockstep.Response{Code: int(one.response.Code), Body: one.response.Body}
}

func (c *Control) send(message *protocol.HttpMessage) (*protocol.HttpMessage, error) {
	q, err := http.NewRequest(message.Method, message.Path, bytes.NewReader(message.Body))
	if err != nil {
		return nil, fmt.Errorf("invalid request: %w", err)
	}
	q.Header.Set("Content-Type", message.ContentType)
	q.Header.Set("Accept", message.Accept)
	if q.URL.IsAbs() {
		response, err := c.sendToProgram(q)
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", q.Method, q.URL, err)
		}
		return messageOf(response), nil
	}
	if message.User != "" {
		q.Header.Set(transport.ImpersonateUserHeader, message.User)
		q.Header.Set(transport.ImpersonateGroupHeader, "system:masters")
	}
	response := c.upstream.Do(&upstream.Request{
		Method: q.Method, URI: message.Path, Header: q.Header, Body: message.Body, User: c.config.Proxy.User,
	})
	return messageOf(response), nil
}

func messageOf(response *lockstep.Response) *protocol.HttpMessage {
	return &protocol.HttpMessage{Code: int32(response.Code), Body: response.Body}
}

func (c *Control) sendToProgram(q *http.Request) (*lockstep.Response, error) {
	address, err := netip.ParseAddrPort(q.URL.Host)
	if err != nil {
		return nil, err
	}
	conn, err := c.world.Dial(nil, netip.Addr{}, address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	conn.ReadTimeout = time.Minute
	q.Close = true
	q.Write(conn)
	return lockstep.ReadResponse(conn, q)
}

func (c *Control) describePrograms(reply *protocol.Controlled) error {
	for _, p := range c.programs {
		if p.Exited() {
			return fmt.Errorf("a program exited with code %d: %s", p.ExitCode(), p.output.LastLine())
		}
		reply.Output = p.output.Lines(30)
	}
	return nil
}

// describeObjects sets reply.Changed.
func (c *Control) describeObjects(reply *protocol.Controlled) (err error) {
	if _, err := c.config.Snapshots.Refresh(); err != nil {
		return fmt.Errorf("reading the changed objects: %w", err)
	}
	reply.Changed = map[string][]byte{}
	versions := map[string]string{}
	for _, o := range c.config.Snapshots.Objects() {
		uid := string(o.GetUID())
		versions[uid] = o.GetResourceVersion()
		if versions[uid] == c.versions[uid] {
			continue
		}
		if reply.Changed[uid], err = c.read(o); err != nil {
			return fmt.Errorf("reading %s %s: %w", o.GetKind(), o.GetName(), err)
		}
	}
	for uid := range c.versions {
		if _, exists := versions[uid]; !exists {
			reply.Changed[uid] = nil
		}
	}
	c.versions = versions
	return nil
}

// read returns an object as clients see it. kube-apiserver adds some defaults only when it reads.
func (c *Control) read(o *unstructured.Unstructured) ([]byte, error) {
	mapping, err := c.config.Proxy.Kinds.ResourceOf(o.GroupVersionKind())
	if err != nil {
		return nil, err
	}
	code, body, err := c.upstream.Admin(http.MethodGet, apiserver.PathOf(mapping.Resource, o.GetNamespace(), o.GetName(), ""), "", nil)
	if err == nil && code != http.StatusOK {
		err = errors.New(apiserver.ErrorMessage(body))
	}
	return body, err
}
