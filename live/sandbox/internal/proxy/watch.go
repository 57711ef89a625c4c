package main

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
)

// watches are the open ones of a run, and those that are held until all is quiet.
type watches struct {
	mu      sync.Mutex
	open    map[*watch]bool
	kinds   map[string]int // how many were ever opened
	cut     string         // this kind is away
	missed  string         // this kind was away, and the controller has yet to watch it again
	held    [stages]int
	release [stages]chan struct{} // closed when what is held may go on
}

// stage says when something that is held goes on. A new process that first sees an older state learns of its own kinds last, when
// it is quiet with all that it knows of the others: of two informers nobody knows which catches up first, and this is the worse order.
type stage int

const (
	othersFirst stage = iota
	ownLast
	stages
)

// stageOf tells kinds that Kubernetes brings from those of a CustomResourceDefinition.
func stageOf(info *apirequest.RequestInfo) stage {
	if legacyscheme.Scheme.IsGroupRegistered(info.APIGroup) {
		return othersFirst
	}
	return ownLast
}

func (w *watches) prepare() {
	w.open, w.kinds = map[*watch]bool{}, map[string]int{}
	for at := range w.release {
		w.release[at] = make(chan struct{})
	}
}

// goOn lets all of a stage go on, and tells whether there was anything.
func (w *watches) goOn(at stage) bool {
	any := w.held[at] > 0
	w.held[at] = 0
	close(w.release[at])
	w.release[at] = make(chan struct{})
	return any
}

type watch struct {
	kind   string
	cancel context.CancelFunc
	late   late // nil: it is told at once
}

// late is a watch that is told only when all is quiet.
type late interface {
	tell() bool // says whether there was anything
	close()
}

func formatVersion(version uint64) string { return strconv.FormatUint(version, 10) }

// watch tells the controller what changes.
func (r *run) watch(w http.ResponseWriter, q *http.Request, info *apirequest.RequestInfo) {
	r.calls.greeted()
	if q.URL.Query().Get("sendInitialEvents") == "true" { // a list by another name: the server says no, and the client lists
		r.sandbox.door.api.ServeHTTP(w, q)
		return
	}
	ctx, cancel := context.WithCancel(q.Context())
	defer cancel()
	kind := r.kindIn(info)
	if r.isCut(info) {
		r.awaitRelease(ctx, othersFirst)
		if wantsSocket(q) {
			http.Error(w, "too old resource version", http.StatusGone)
			return
		}
		tellExpired(w)
		return
	}
	if at := stageOf(info); r.behind[at].Load() > 0 {
		r.awaitRelease(ctx, at)
	}
	one := &watch{kind: kind, cancel: cancel}
	isLate := r.harm.Late != nil && r.harm.Late.Kind == kind
	if wantsSocket(q) {
		w = &socketWriter{ResponseWriter: w, run: r, one: one, isLate: isLate}
	} else if isLate {
		writer := &lateWriter{ResponseWriter: w}
		one.late, w = writer, writer
	}
	if r.watches.add(one) {
		r.calls.resume(lag)
	}
	defer r.watches.remove(one)
	if r.sandbox.server.IsPast(q.URL.Query().Get("resourceVersion")) {
		r.expectLag()
	}
	r.sandbox.door.api.ServeHTTP(w, q.WithContext(ctx))
}

// add tells whether the watch is the one that was missed.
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
	if one.late != nil {
		one.late.close()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.open, one)
}

// has tells whether the controller would hear of a change to this kind.
func (w *watches) has(kind string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.kinds[kind] > 0
}

// all are the kinds that were ever watched.
func (w *watches) all() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	kinds := slices.AppendSeq([]string{}, maps.Keys(w.kinds))
	slices.Sort(kinds)
	return kinds
}

// cutWatches ends all watches of a kind, for which it waits a little: a process that has just started may have begun with its
// work before it has opened all, and what was never open cannot miss anything. Those that take them up again have to wait until all is quiet, and then learn that
// the history is gone.
func (r *run) cutWatches(kind string) {
	w := &r.watches
	for began := time.Now(); !w.isOpen(kind) && time.Since(began) < time.Second; {
		time.Sleep(lookEvery)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cut = kind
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

func (r *run) isCut(info *apirequest.RequestInfo) bool {
	r.watches.mu.Lock()
	defer r.watches.mu.Unlock()
	return r.watches.cut != "" && r.watches.cut == r.kindIn(info)
}

func (r *run) awaitRelease(ctx context.Context, at stage) {
	w := &r.watches
	w.mu.Lock()
	w.held[at]++
	release := w.release[at]
	w.mu.Unlock()
	select {
	case <-release:
	case <-ctx.Done():
	}
}

// releaseHeld lets the next go on that was held until the controller is quiet, and tells whether there was anything.
func (r *run) releaseHeld() bool {
	w := &r.watches
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.missed = w.cut; w.missed != "" {
		r.calls.wait(patience) // client libraries take a second or two, and some never do it
	}
	w.cut = ""
	any := false
	for at := othersFirst; at < stages && !any; at++ {
		r.behind[at].Store(0)
		any = w.goOn(at)
	}
	for one := range w.open {
		if one.late != nil && one.late.tell() {
			any = true
		}
	}
	if any {
		r.expectLag()
	}
	return any
}

// tellExpired answers a watch as a server does that no longer has its history, so that the client lists anew.
func tellExpired(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(map[string]any{"type": "ERROR", "object": metav1.Status{
		TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"},
		Status:   metav1.StatusFailure, Code: http.StatusGone, Reason: metav1.StatusReasonExpired, Message: "too old resource version",
	}})
}

// lag: etcd tells a watch that begins in the past what it missed within a tenth of a second, not at once.
const lag = 120 * time.Millisecond

func (r *run) expectLag() { r.calls.wait(lag) }

// lateWriter holds back what a watch tells until `tell`.
type lateWriter struct {
	http.ResponseWriter
	mu     sync.Mutex
	held   []byte
	closed bool
}

func (l *lateWriter) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held = append(l.held, b...)
	return len(b), nil
}

func (l *lateWriter) Flush() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ResponseWriter.(http.Flusher).Flush()
}

// CloseNotify is what Kubernetes takes a connection for that can be watched over.
func (l *lateWriter) CloseNotify() <-chan bool {
	return l.ResponseWriter.(http.CloseNotifier).CloseNotify()
}

func (l *lateWriter) tell() bool {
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

func (l *lateWriter) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
}
