package proxy

import (
	"io"
	"log"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
	"stopgap.dev/sandbox/internal/cluster/upstream"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/observe/health"
	"stopgap.dev/sandbox/internal/protocol"
)

var (
	server  *apiserver.Server
	shared  *Proxy
	address string
	turns   sync.Mutex // held while the world runs
)

// TestMain serves the test's own clients with a world in real time.
func TestMain(m *testing.M) {
	world, options := lockstep.Real(), apiserver.Options{}
	client := &upstream.Client{World: world}
	client.Hook(&options)
	started, stop, err := apiservertest.Launch(options)
	if err != nil {
		log.Fatal(err)
	}
	defer stop()
	server, client.Server = started, started
	client.Begin(0)
	shared = &Proxy{World: world, Upstream: client, Kinds: must(apiserver.NewKinds(server.Config))}
	world.Reset(time.Time{}, 0)
	// Sockets are read after this program's turns.
	must(world.Start(lockstep.Program{Command: []string{"sleep", "infinity"}, Stdout: io.Discard}))
	serve := func(c *lockstep.Conn) { lockstep.ServeHTTP(c, nil, shared.Handle) }
	address = must(world.Listen(nil, lockstep.Loopback(0), serve)).Address.String()
	go func() {
		for ; ; time.Sleep(time.Millisecond) {
			inTurn(func() any { world.Settle(lockstep.Always); return nil })
		}
	}()
	m.Run()
	turns.Lock()
	world.Close()
}

func inTurn[T any](f func() T) T {
	turns.Lock()
	defer turns.Unlock()
	return f()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// streamingList returns the options of a watch that starts with a consistent list.
func streamingList() metav1.ListOptions {
	return metav1.ListOptions{
		SendInitialEvents:    new(true),
		AllowWatchBookmarks:  true,
		ResourceVersionMatch: metav1.ResourceVersionMatchNotOlderThan,
	}
}

// fixture is a run with its own namespace.
type fixture struct {
	Stubs       // the methods that these tests do not reach
	t           *testing.T
	namespace   string
	session     *Session
	direct      typed.ConfigMapInterface
	proxied     typed.ConfigMapInterface
	client      *kubernetes.Clientset // through the proxy
	isStandby   bool
	revision    int64
	hasFired    bool
	wouldChange bool  // the prediction for the last write
	lastCode    int32 // of the last recorded write
}

func (f *fixture) Step() int32                    { return 0 }
func (f *fixture) IsLock(kind, _, _ string) bool  { return kind == "coordination.k8s.io/Lease" }
func (f *fixture) AwaitsElection() bool           { return f.isStandby }
func (f *fixture) PassesOver(_, _, _ string) bool { return false }
func (f *fixture) Read(_, _, _ string)            {}
func (f *fixture) Accessed(health.Access)         {}
func (f *fixture) Responded(string, int, []byte)  {}
func (f *fixture) BeforeEvent(string)             {}
func (f *fixture) RecordExternal()                { f.revision = server.Storage.Revision() }

func (f *fixture) Observe(w *protocol.WriteRecord) bool {
	w.Changed = server.Storage.Revision() != f.revision
	return true
}

func (f *fixture) Record(w *protocol.WriteRecord) {
	f.lastCode = w.Code
}

func newFixture(t *testing.T) *fixture {
	admin := kubernetes.NewForConfigOrDie(server.Config).CoreV1()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "test-"}}
	name := must(admin.Namespaces().Create(t.Context(), namespace, metav1.CreateOptions{})).Name
	client := kubernetes.NewForConfigOrDie(&rest.Config{Host: address, QPS: -1})
	return &fixture{
		t:         t,
		namespace: name,
		direct:    admin.ConfigMaps(name),
		client:    client,
		proxied:   client.CoreV1().ConfigMaps(name),
	}
}

// begin starts a session, and lets arm begin a fault in it. arm may be nil.
func (f *fixture) begin(arm func(*Session)) {
	f.session = inTurn(func() *Session {
		shared.Session = shared.NewSession(Config{
			Host: f, Stubs: f, Interceptor: f, MaxHold: time.Hour,
		})
		if arm != nil {
			arm(shared.Session)
		}
		return shared.Session
	})
}

func (f *fixture) BeforeWrite(w *Write)     { f.wouldChange = w.WouldChange() }
func (f *fixture) LosesRequest(*Write) bool { return false }
func (f *fixture) BeforeRecord(*Write)      {}
func (f *fixture) AfterWrite(*Write)        {}

func (f *fixture) fire()       { f.hasFired = true }
func (f *fixture) fired() bool { return inTurn(func() bool { return f.hasFired }) }

func (f *fixture) create(name string, finalizers ...string) *corev1.ConfigMap {
	o := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name, Finalizers: finalizers}}
	return must(f.direct.Create(f.t.Context(), o, metav1.CreateOptions{}))
}

// advance lets time pass for a hold, and checks whether that releases events.
func (f *fixture) advance(d time.Duration, releases bool) {
	f.t.Helper()
	turns.Lock()
	defer turns.Unlock()
	if until, isHeld := f.session.Deadline(); isHeld {
		f.session.hold.until = until.Add(-d)
	}
	if got := f.session.Advance(); got != releases {
		f.t.Fatalf("Advance after %v: got %v, want %v", d, got, releases)
	}
}
