package proxy

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/kubernetes/pkg/api/legacyscheme"

	"stopgap.dev/sandbox/internal/health"
	"stopgap.dev/sandbox/internal/idle"
	"stopgap.dev/sandbox/internal/protocol"
)

// watches tracks a session's open watches and the requests held until the controller is idle.
type watches struct {
	mu           sync.Mutex
	open         map[*watch]bool
	kinds        map[string]int // number of watches ever opened, by kind
	disconnected string         // the kind that is currently disconnected
	missed       string         // the kind that was disconnected and is not yet watched again
	held         [stages]int
	release      [stages]chan struct{} // closed to release held requests
}

// stage orders the release of held requests. After a stale start, informers may catch up in any
// order. Custom kinds are released last, which is the harder case for a controller.
type stage int

const (
	builtInKinds stage = iota
	customKinds
	stages
)

func stageOf(info *apirequest.RequestInfo) stage {
	if legacyscheme.Scheme.IsGroupRegistered(info.APIGroup) {
		return builtInKinds
	}
	return customKinds
}

func (w *watches) prepare() {
	w.open, w.kinds = map[*watch]bool{}, map[string]int{}
	for at := range w.release {
		w.release[at] = make(chan struct{})
	}
}

// releaseStage releases a stage's held requests and reports whether there were any.
func (w *watches) releaseStage(at stage) bool {
	any := w.held[at] > 0
	w.held[at] = 0
	close(w.release[at])
	w.release[at] = make(chan struct{})
	return any
}

type watch struct {
	kind    string
	cancel  context.CancelFunc
	delayed delayed // nil if events are delivered immediately
}

// delayed buffers watch events until the controller is idle.
type delayed interface {
	deliver() bool // reports whether anything was buffered
	close()
}

func formatVersion(version uint64) string { return strconv.FormatUint(version, 10) }

// watch serves a watch request and injects watch faults.
func (s *Session) watch(w http.ResponseWriter, q *http.Request, info *apirequest.RequestInfo) {
	s.requests.MarkStarted()
	if q.URL.Query().Get("sendInitialEvents") == "true" { // a streaming list: the server rejects it, and the client falls back to a list
		s.proxy.Server.Handler.ServeHTTP(w, q)
		return
	}
	ctx, cancel := context.WithCancel(q.Context())
	defer cancel()
	kind := s.kindIn(info)
	s.host.Accessed(health.Access{Resource: resourceIn(info), Served: kind != info.APIGroup+"/"+info.Resource, Needed: true})
	if s.isDisconnected(info) {
		s.awaitRelease(ctx, builtInKinds)
		if wantsSocket(q) {
			http.Error(w, "too old resource version", http.StatusGone)
			return
		}
		writeExpired(w)
		return
	}
	if at := stageOf(info); s.stale[at].Load() > 0 {
		s.awaitRelease(ctx, at)
	}
	one := &watch{kind: kind, cancel: cancel}
	isDelayed := s.injects(protocol.Fault_DELAYED_WATCH) && s.fault.GroupKind == kind
	if wantsSocket(q) {
		w = &socketWriter{ResponseWriter: w, session: s, one: one, isDelayed: isDelayed}
	} else if isDelayed {
		writer := &delayedWriter{ResponseWriter: w}
		one.delayed, w = writer, writer
	}
	if s.watches.add(one) {
		s.requests.Resume(lag)
	}
	defer s.watches.remove(one)
	if s.proxy.Server.IsPast(q.URL.Query().Get("resourceVersion")) {
		s.expectLag()
	}
	s.proxy.Server.Handler.ServeHTTP(w, q.WithContext(ctx))
}

// add registers a watch and reports whether it replaces a disconnected one.
func (w *watches) add(one *watch) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.open[one] = true
	w.kinds[one.kind]++
	if one.kind != w.missed {
		return false
	}
	w.missed = ""
	return true
}

func (w *watches) remove(one *watch) {
	if one.delayed != nil {
		one.delayed.close()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.open, one)
}

// IsWatched reports whether the controller has watched a kind, given as GROUP/KIND.
func (s *Session) IsWatched(kind string) bool {
	w := &s.watches
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.kinds[kind] > 0
}

// Watched returns every GROUP/KIND that the controller has watched, sorted.
func (s *Session) Watched() []string {
	w := &s.watches
	w.mu.Lock()
	defer w.mu.Unlock()
	kinds := slices.AppendSeq([]string{}, maps.Keys(w.kinds))
	slices.Sort(kinds)
	return kinds
}

// disconnectWatches closes all watches of a kind. It first waits up to a second for one to open,
// since a new process may write before it watches. Reconnection attempts are held until the
// controller is idle, and then fail with 410 Gone.
func (s *Session) disconnectWatches(kind string) {
	w := &s.watches
	for began := time.Now(); !w.isOpen(kind) && time.Since(began) < time.Second; {
		time.Sleep(idle.PollInterval)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.disconnected = kind
	for one := range w.open {
		if one.kind == kind {
			one.cancel()
		}
	}
}

func (w *watches) isOpen(kind string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for one := range w.open {
		if one.kind == kind {
			return true
		}
	}
	return false
}

func (s *Session) isDisconnected(info *apirequest.RequestInfo) bool {
	s.watches.mu.Lock()
	defer s.watches.mu.Unlock()
	return s.watches.disconnected != "" && s.watches.disconnected == s.kindIn(info)
}

func (s *Session) awaitRelease(ctx context.Context, at stage) {
	w := &s.watches
	w.mu.Lock()
	w.held[at]++
	release := w.release[at]
	w.mu.Unlock()
	select {
	case <-release:
	case <-ctx.Done():
	}
}

// ReleaseHeld releases the next stage of held requests and all delayed watch events. It reports
// whether there were any.
func (s *Session) ReleaseHeld() bool {
	w := &s.watches
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.missed = w.disconnected; w.missed != "" {
		s.requests.Postpone(idle.StartupGrace) // clients take a second or two to reconnect, and some never do
	}
	w.disconnected = ""
	any := false
	for at := builtInKinds; at < stages && !any; at++ {
		s.stale[at].Store(0)
		any = w.releaseStage(at)
	}
	for one := range w.open {
		if one.delayed != nil && one.delayed.deliver() {
			any = true
		}
	}
	if any {
		s.expectLag()
	}
	return any
}

// writeExpired sends a 410 Gone watch event, which makes the client list again.
func writeExpired(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(map[string]any{"type": "ERROR", "object": metav1.Status{
		TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"},
		Status:   metav1.StatusFailure, Code: http.StatusGone, Reason: metav1.StatusReasonExpired, Message: "too old resource version",
	}})
}

// lag allows for etcd, which takes up to 100 ms to replay history to a new watch.
const lag = 120 * time.Millisecond

func (s *Session) expectLag() { s.requests.Postpone(lag) }

// delayedWriter buffers an HTTP watch response until deliver is called.
type delayedWriter struct {
	http.ResponseWriter
	mu     sync.Mutex
	held   []byte
	closed bool
}

func (l *delayedWriter) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held = append(l.held, b...)
	return len(b), nil
}

func (l *delayedWriter) Flush() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ResponseWriter.(http.Flusher).Flush()
}

// CloseNotify implements http.CloseNotifier, which the API server requires for watches.
func (l *delayedWriter) CloseNotify() <-chan bool {
	return l.ResponseWriter.(http.CloseNotifier).CloseNotify()
}

func (l *delayedWriter) deliver() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.held) == 0 || l.closed {
		return false
	}
	l.ResponseWriter.Write(l.held)
	l.held = nil
	l.ResponseWriter.(http.Flusher).Flush()
	return true
}

func (l *delayedWriter) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
}
