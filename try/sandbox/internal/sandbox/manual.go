package sandbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/transport"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/controllers"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
)

// idleTimeout is the real time that processes get to become idle after an action.
const idleTimeout = 2 * time.Minute

// manual is the state of a sandbox whose client chooses every action; see protocol.ControlRequest.
type manual struct {
	direct, holding string // kubeconfig files
	programs        []*process.Process
	now             time.Time         // as last set
	versions        map[string]string // the reported resourceVersions, by UID

	mu     sync.Mutex
	lastID uint64
	held   []*heldRequest
}

type heldRequest struct {
	request  *protocol.HttpMessage
	response chan *protocol.HttpMessage
}

// control performs one action and sends the response, unless it returns an error.
func (s *sandbox) control(q *protocol.ControlRequest) (err error) {
	if s.manual == nil {
		if s.manual, err = s.newManual(); err != nil {
			return err
		}
	}
	m, reply := s.manual, &protocol.Controlled{}
	switch action := q.Action.(type) {
	case *protocol.ControlRequest_Start_:
		err = s.startProgram(action.Start)
	case *protocol.ControlRequest_KillAll:
		for _, p := range m.programs {
			p.KillGroup()
		}
		m.programs = nil
	case *protocol.ControlRequest_Send:
		reply.Response, err = s.sendMessage(action.Send)
	case *protocol.ControlRequest_Respond:
		err = m.respond(action.Respond)
	case *protocol.ControlRequest_Cluster_:
		reply.PodLogs, err = s.runControllers(action.Cluster)
	case *protocol.ControlRequest_UnixMs:
		target := time.UnixMilli(action.UnixMs)
		err = s.clock.Advance(target.Sub(m.now))
		s.clock.Set(target)
		m.now = target
	case *protocol.ControlRequest_Shell:
		reply.Response = &protocol.HttpMessage{}
		if reply.Response.Body, err = exec.Command("sh", "-c", action.Shell).CombinedOutput(); err != nil {
			err = fmt.Errorf("%s: %w: %s", action.Shell, err, bytes.TrimSpace(reply.Response.Body))
		}
	}
	if err == nil && q.GetSend().GetMethod() != http.MethodGet { // a read starts no work
		err = s.awaitIdle()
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
	if !s.isolated || !s.clock.Virtual() {
		return nil, protocol.InputErrorf("a network namespace and the virtual clock are required: %s", strings.Join(s.limits(), "; "))
	}
	s.detector.AllowStalls() // held requests block everything until the client acts
	m = &manual{now: s.clock.Now(), versions: map[string]string{}}
	var directErr, holdingErr error
	m.direct, directErr = s.serveAPI("direct", s.server.Handler)
	m.holding, holdingErr = s.serveAPI("holding", http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if q.URL.Query().Get("watch") == "true" {
			s.server.Handler.ServeHTTP(w, q)
		} else {
			m.hold(w, q)
		}
	}))
	return m, errors.Join(directErr, holdingErr, s.temporary.Reset(), os.MkdirAll(s.home(), 0o700))
}

// serveAPI serves handler on a new port, and returns a kubeconfig file for it.
func (s *sandbox) serveAPI(name string, handler http.Handler) (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	go http.Serve(listener, handler)
	file, server := filepath.Join(s.private, name+".kubeconfig"), fmt.Sprintf(`server: "http://%s"`, listener.Addr())
	return file, os.WriteFile(file, fmt.Appendf(nil, kubeconfig, server, s.token, "default"), 0o600)
}

func (s *sandbox) startProgram(q *protocol.ControlRequest_Start) error {
	if len(q.Command) == 0 {
		return protocol.InputErrorf("the command is empty")
	}
	file := s.manual.direct
	if q.HoldRequests {
		file = s.manual.holding
	}
	p, err := s.clock.Start(process.DefaultThread, q.Command, s.environment(map[string]string{"KUBECONFIG": file}), nil)
	if err != nil {
		return notStarted(q.Command[0], err)
	}
	s.manual.programs = append(s.manual.programs, p)
	return nil
}

// hold keeps a request waiting until the client responds to it or its sender disconnects.
func (m *manual) hold(w http.ResponseWriter, q *http.Request) {
	body, err := io.ReadAll(q.Body)
	if err != nil {
		return
	}
	m.mu.Lock()
	m.lastID++
	one := &heldRequest{response: make(chan *protocol.HttpMessage, 1), request: &protocol.HttpMessage{
		Id: m.lastID, Method: q.Method, Path: q.URL.RequestURI(), ContentType: q.Header.Get("Content-Type"), Accept: q.Header.Get("Accept"), Body: body,
	}}
	m.held = append(m.held, one)
	m.mu.Unlock()
	select {
	case response := <-one.response:
		w.WriteHeader(int(response.Code))
		w.Write(response.Body)
	case <-q.Context().Done():
		m.take(one.request.Id)
	}
}

// take removes a held request. It returns nil if there is none with that ID.
func (m *manual) take(id uint64) *heldRequest {
	m.mu.Lock()
	defer m.mu.Unlock()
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
	one.response <- response
	return nil
}

func (s *sandbox) sendMessage(message *protocol.HttpMessage) (*protocol.HttpMessage, error) {
	q, err := http.NewRequest(message.Method, message.Path, bytes.NewReader(message.Body))
	if err != nil {
		return nil, err
	}
	q.Header.Set("Content-Type", message.ContentType)
	q.Header.Set("Accept", message.Accept)
	if q.URL.IsAbs() { // only loopback exists in the namespace
		q.Close = true
		response, err := new(http.Transport).RoundTrip(q)
		if err != nil {
			return nil, err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		return &protocol.HttpMessage{Code: int32(response.StatusCode), Body: body}, err
	}
	if message.User != "" {
		q.Header.Set(transport.ImpersonateUserHeader, message.User)
		q.Header.Set(transport.ImpersonateGroupHeader, "system:masters")
	}
	response := httptest.NewRecorder()
	s.server.Handler.ServeHTTP(response, q)
	return &protocol.HttpMessage{Code: int32(response.Code), Body: response.Body.Bytes()}, s.server.Err()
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
		options.Now, options.Hidden = s.clock.Now(), func() []*unstructured.Unstructured { return owners }
		act, err := controllers.Next(visible, options)
		if err != nil {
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

func (s *sandbox) awaitIdle() error {
	ctx, cancel := context.WithTimeout(context.Background(), idleTimeout)
	defer cancel()
	if _, err := s.detector.Await(ctx, nil); err != nil {
		return fmt.Errorf("the processes are still busy after %v", idleTimeout)
	}
	return nil
}

// read returns an object as clients see it. kube-apiserver adds some defaults only when it reads.
func (s *sandbox) read(o *unstructured.Unstructured) ([]byte, error) {
	mapping, err := s.kinds.ResourceOf(o.GroupVersionKind())
	if err != nil {
		return nil, err
	}
	code, body, err := s.server.Request(http.MethodGet, apiserver.PathOf(mapping.Resource, o.GetNamespace(), o.GetName(), ""), "", nil)
	if err == nil && code != http.StatusOK {
		err = fmt.Errorf("reading %s %s: %s", o.GetKind(), o.GetName(), apiserver.ErrorMessage(body))
	}
	return body, err
}

// describe adds the sandbox's state to reply. It fails if a started program has exited.
func (s *sandbox) describe(reply *protocol.Controlled) (err error) {
	m := s.manual
	for _, p := range m.programs {
		if reply.Output = p.Output.Lines(30); p.Exited() {
			return fmt.Errorf("a program exited with code %d: %s", p.ExitCode(), p.Output.LastLine())
		}
	}
	if _, err := s.snapshots.Refresh(); err != nil {
		return err
	}
	reply.UnixMs, reply.Changed = s.clock.Now().UnixMilli(), map[string][]byte{}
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
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, one := range m.held {
		reply.Held = append(reply.Held, one.request)
	}
	return nil
}
