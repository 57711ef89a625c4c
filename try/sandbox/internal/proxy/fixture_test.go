package proxy

import (
	"log"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/apiserver/apiservertest"
	"stopgap.dev/sandbox/internal/health"
	"stopgap.dev/sandbox/internal/idle"
	"stopgap.dev/sandbox/internal/protocol"
)

var (
	server *apiserver.Server
	kinds  *apiserver.Kinds
)

func TestMain(m *testing.M) {
	started, stop, err := apiservertest.Launch(apiserver.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer stop()
	server, kinds = started, must(apiserver.NewKinds(started.Config))
	m.Run()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// fixture is a Host with a manual clock and its own namespace.
type fixture struct {
	Host // the methods that these tests do not reach
	sync.Mutex
	t         *testing.T
	namespace string
	session   *Session
	direct    typed.ConfigMapInterface
	proxied   typed.ConfigMapInterface
	elapsed   atomic.Int64
	isStandby bool
	revision  int64
	faulted   atomic.Int32
}

func (f *fixture) Lock()                      { f.Mutex.Lock() }
func (f *fixture) Unlock()                    { f.Mutex.Unlock() }
func (f *fixture) Now() time.Time             { return time.Unix(0, f.elapsed.Load()) }
func (f *fixture) Step() int32                { return 0 }
func (f *fixture) IsLock(_, _, _ string) bool { return false }
func (f *fixture) AwaitsElection() bool       { return f.isStandby }
func (f *fixture) Read(_, _, _ string)        {}
func (f *fixture) Accessed(health.Access)     {}
func (f *fixture) RecordExternal()            { f.revision = server.Storage.Revision() }

func (f *fixture) Observe(w *protocol.WriteRecord) bool {
	w.Changed = server.Storage.Revision() != f.revision
	return true
}

func (f *fixture) Record(w *protocol.WriteRecord) {
	if w.Faulted {
		f.faulted.Add(1)
	}
}

func newFixture(t *testing.T) *fixture {
	admin := kubernetes.NewForConfigOrDie(server.Config).CoreV1()
	name := must(admin.Namespaces().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "test-"}}, metav1.CreateOptions{})).Name
	return &fixture{t: t, namespace: name, direct: admin.ConfigMaps(name)}
}

// inject starts a session, whose stale state is the current one.
func (f *fixture) inject(fault *protocol.Fault) {
	p := &Proxy{Server: server}
	f.session = p.NewSession(Config{
		Host: f, Kinds: kinds, Requests: idle.NewRequests(), Fault: fault, StaleVersion: uint64(server.Storage.Revision()), MaxHold: time.Hour,
	})
	p.SetSession(f.session)
	listener, web, err := p.Listen("127.0.0.1:0")
	go must(web, err).Serve(listener)
	f.t.Cleanup(func() { web.Close() })
	f.proxied = kubernetes.NewForConfigOrDie(&rest.Config{Host: listener.Addr().String(), QPS: -1}).CoreV1().ConfigMaps(f.namespace)
}

func (f *fixture) create(name string, finalizers ...string) *corev1.ConfigMap {
	o := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name, Finalizers: finalizers}}
	return must(f.direct.Create(f.t.Context(), o, metav1.CreateOptions{}))
}

// advance lets time pass, and checks whether that releases events.
func (f *fixture) advance(d time.Duration, releases bool) {
	f.t.Helper()
	if f.elapsed.Add(int64(d)); f.session.Advance() != releases {
		f.t.Fatalf("after %v, Advance must return %v", d, releases)
	}
}
