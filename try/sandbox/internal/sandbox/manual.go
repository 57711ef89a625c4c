package sandbox

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/transport"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/controllers"
	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/upstream"
)

// idleTimeout is the real time that processes get to become idle after an action.
const idleTimeout = 2 * time.Minute

// manual is the state of a sandbox whose client chooses every action; see protocol.ControlRequest.
type manual struct {
	holding  string // a kubeconfig file
	programs []*lockstep.Process
	outputs  []*process.Tail
	now      time.Time         // as last set
	versions map[string]string // the reported resourceVersions, by UID

	lastID uint64
	held   []*heldRequest
}

type heldRequest struct {
	request, response *protocol.HttpMessage
}

// control performs one action and sends the response, unless it returns an error.
func (s *sandbox) control(q *protocol.ControlRequest) (err error) {
	if s.manual == nil {
		if s.manual, err = s.newManual(); err != nil {
			return err
		}
	}
	defer time.AfterFunc(idleTimeout, s.world.Abort).Stop()
	m, reply := s.manual, &protocol.Controlled{}
	switch action := q.Action.(type) {
	case *protocol.ControlRequest_Start_:
		err = s.startProgram(action.Start)
	case *protocol.ControlRequest_KillAll:
		for _, p := range m.programs {
			p.Kill()
		}
		m.programs, m.outputs = nil, nil
	case *protocol.ControlRequest_Send:
		reply.Response, err = s.sendMessage(action.Send)
	case *protocol.ControlRequest_Respond:
		err = m.respond(action.Respond)
	case *protocol.ControlRequest_Cluster_:
		reply.PodLogs, err = s.runControllers(action.Cluster)
	case *protocol.ControlRequest_UnixMs:
		target := time.UnixMilli(action.UnixMs)
		for left := target.Sub(m.now); left > 0 && s.world.Err() == nil; {
			if left -= s.world.Advance(left); left > 0 {
				s.world.Settle(lockstep.Always)
			}
		}
		s.world.Set(target)
		m.now = target
	case *protocol.ControlRequest_Shell:
		reply.Response = &protocol.HttpMessage{}
		var code int
		if reply.Response.Body, code, err = s.shell(action.Shell, lockstep.Program{}); err == nil && code != 0 {
			err = fmt.Errorf("%s: exit status %d: %s", action.Shell, code, bytes.TrimSpace(reply.Response.Body))
		}
	}
	if err == nil && q.GetSend().GetMethod() != http.MethodGet { // a read starts no work
		s.world.Settle(lockstep.Always)
		err = s.world.Err()
	}
	if err == nil {
		err = s.describe(reply)
	}
	if err == nil {
		s.out.Send(reply)
	}
	return err
}

func (s *sandbox) newManual() (m *manual, err error) {
	if !s.isolated || !s.world.Virtual() {
		return nil, protocol.InputErrorf("a network namespace and the virtual clock are required: %s", strings.Join(s.limits(), "; "))
	}
	m = &manual{holding: filepath.Join(s.private, "holding.kubeconfig"), now: s.world.Now(), versions: map[string]string{}}
	listener, err := s.world.Listen(nil, lockstep.Loopback(0), func(c *lockstep.Conn) {
		lockstep.ServeHTTP(c, s.tls, func(x *lockstep.Exchange) *lockstep.Response {
			if x.URL.Query().Get("watch") == "true" {
				return s.proxy.Handle(x)
			}
			return m.hold(s.world, x)
		})
	})
	if err != nil {
		return nil, err
	}
	return m, errors.Join(os.WriteFile(m.holding, s.kubeconfigAt(listener.Address, "default"), 0o600), s.temporary.Reset(), os.MkdirAll(s.home(), 0o700))
}

func (s *sandbox) startProgram(q *protocol.ControlRequest_Start) error {
	if len(q.Command) == 0 {
		return protocol.InputErrorf("the command is empty")
	}
	file := s.kubeconfig
	if q.HoldRequests {
		file = s.manual.holding
	}
	output := &process.Tail{}
	p, err := s.world.Start(lockstep.Program{Command: q.Command, Environment: s.environment(map[string]string{"KUBECONFIG": file}), Seed: s.entropy.Uint64(), Stdout: output})
	if err != nil {
		return notStarted(q.Command[0], err)
	}
	s.manual.programs, s.manual.outputs = append(s.manual.programs, p), append(s.manual.outputs, output)
	return nil
}

// hold keeps a request waiting until the client responds to it or its sender disconnects.
func (m *manual) hold(w *lockstep.World, x *lockstep.Exchange) *lockstep.Response {
	m.lastID++
	one := &heldRequest{request: &protocol.HttpMessage{
		Id: m.lastID, Method: x.Method, Path: x.URL.RequestURI(), ContentType: x.Header.Get("Content-Type"), Accept: x.Header.Get("Accept"), Body: x.Payload,
	}}
	m.held = append(m.held, one)
	if w.Wait(lockstep.Immediate, func() bool { return one.response != nil || x.Conn.Ended() }); one.response == nil {
		m.take(one.request.Id)
		return nil
	}
	return &lockstep.Response{Code: int(one.response.Code), Body: one.response.Body}
}

// take removes a held request. It returns nil if there is none with that ID.
func (m *manual) take(id uint64) *heldRequest {
	i := slices.IndexFunc(m.held, func(one *heldRequest) bool { return one.request.Id == id })
	if i < 0 {
		return nil
	}
	one := m.held[i]
	m.held = slices.Delete(m.held, i, i+1)
	return one
}

func (m *manual) respond(response *protocol.HttpMessage) error {
	one := m.take(response.Id)
	if one == nil {
		return protocol.InputErrorf("request %d is not held", response.Id)
	}
	one.response = response
	return nil
}

func (s *sandbox) sendMessage(message *protocol.HttpMessage) (*protocol.HttpMessage, error) {
	q, err := http.NewRequest(message.Method, message.Path, bytes.NewReader(message.Body))
	if err != nil {
		return nil, err
	}
	q.Header.Set("Content-Type", message.ContentType)
	q.Header.Set("Accept", message.Accept)
	if q.URL.IsAbs() {
		return s.sendToProgram(q)
	}
	if message.User != "" {
		q.Header.Set(transport.ImpersonateUserHeader, message.User)
		q.Header.Set(transport.ImpersonateGroupHeader, "system:masters")
	}
	response := s.upstream.Do(&upstream.Request{Method: q.Method, URI: message.Path, Header: q.Header, Body: message.Body, User: s.proxy.User})
	return &protocol.HttpMessage{Code: int32(response.Code), Body: response.Body}, s.server.Err()
}

func (s *sandbox) sendToProgram(q *http.Request) (*protocol.HttpMessage, error) {
	address, err := netip.ParseAddrPort(q.URL.Host)
	if err != nil {
		return nil, err
	}
	c, err := s.world.Dial(nil, netip.Addr{}, address)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	q.Close, c.ReadTimeout = true, time.Minute
	q.Write(c)
	response, err := lockstep.ReadResponse(c, q)
	if err != nil {
		return nil, err
	}
	return &protocol.HttpMessage{Code: int32(response.Code), Body: response.Body}, nil
}

// runControllers returns the logs of the Pods that ended, by UID.
func (s *sandbox) runControllers(q *protocol.ControlRequest_Cluster) (logs map[string][]byte, err error) {
	options := s.cluster.options
	if options.Disabled, err = controllers.SelectOthers(q.Controllers...); err != nil {
		return nil, protocol.InputErrorf("%v", err)
	}
	s.cluster.pod, s.cluster.logs, options.PodsKeepRunning = q.PodStub, map[string]string{}, q.PodStub == ""
	for {
		if _, err := s.snapshots.Refresh(); err != nil {
			return nil, err
		}
		var visible []*unstructured.Unstructured
		owners := s.snapshots.Hidden()
		for _, o := range s.snapshots.Objects() {
			if slices.Contains(q.Frozen, string(o.GetUID())) {
				owners = append(owners, o)
			} else {
				visible = append(visible, o)
			}
		}
		options.Now, options.Hidden = s.world.Now(), func() []*unstructured.Unstructured { return owners }
		act, err := controllers.Next(visible, options)
		if err = cmp.Or(err, s.cluster.failure); err != nil {
			return nil, err
		} else if act == nil {
			break
		}
		if code, _, err := s.perform(act); err != nil {
			return nil, err
		} else if code >= http.StatusBadRequest {
			break
		}
	}
	logs = map[string][]byte{}
	for uid, log := range s.cluster.logs {
		logs[uid] = []byte(log)
	}
	return logs, nil
}

// read returns an object as clients see it. kube-apiserver adds some defaults only when it reads.
func (s *sandbox) read(o *unstructured.Unstructured) ([]byte, error) {
	mapping, err := s.kinds.ResourceOf(o.GroupVersionKind())
	if err != nil {
		return nil, err
	}
	code, body, err := s.upstream.Admin(http.MethodGet, apiserver.PathOf(mapping.Resource, o.GetNamespace(), o.GetName(), ""), "", nil)
	if err == nil && code != http.StatusOK {
		err = fmt.Errorf("reading %s %s: %s", o.GetKind(), o.GetName(), apiserver.ErrorMessage(body))
	}
	return body, err
}

// describe adds the sandbox's state to reply. It fails if a started program has exited.
func (s *sandbox) describe(reply *protocol.Controlled) (err error) {
	m := s.manual
	for i, p := range m.programs {
		if reply.Output = m.outputs[i].Lines(30); p.Exited() {
			return fmt.Errorf("a program exited with code %d: %s", p.ExitCode(), m.outputs[i].LastLine())
		}
	}
	if _, err := s.snapshots.Refresh(); err != nil {
		return err
	}
	reply.UnixMs, reply.Changed = s.world.Now().UnixMilli(), map[string][]byte{}
	versions := map[string]string{}
	for _, o := range s.snapshots.Objects() {
		uid := string(o.GetUID())
		if versions[uid] = o.GetResourceVersion(); versions[uid] != m.versions[uid] {
			if reply.Changed[uid], err = s.read(o); err != nil {
				return err
			}
		}
	}
	for uid := range m.versions {
		if _, exists := versions[uid]; !exists {
			reply.Changed[uid] = nil
		}
	}
	m.versions = versions
	for _, one := range m.held {
		reply.Held = append(reply.Held, one.request)
	}
	return nil
}
