package proxy

import (
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	events "k8s.io/apimachinery/pkg/watch"
)

// expectEvents checks the next events, and that no other follows at once.
func expectEvents(t *testing.T, w events.Interface, want ...string) {
	t.Helper()
	var got []string
	for isOpen := true; isOpen; {
		wait := 20 * time.Second
		if len(got) >= len(want) {
			wait = 50 * time.Millisecond
		}
		var e events.Event
		select {
		case e, isOpen = <-w.ResultChan():
		case <-time.After(wait):
			isOpen = false
		}
		switch o := e.Object.(type) {
		case *corev1.ConfigMap:
			got = append(got, fmt.Sprint(e.Type, " ", o.Name, o.Annotations[metav1.InitialEventsAnnotationKey]))
		case *metav1.Status:
			got = append(got, fmt.Sprint(e.Type, " ", o.Code))
		}
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
}

// staleFixture has the ConfigMap "old" in its stale state, and also "new" in its current state.
func staleFixture(t *testing.T, kind string) *fixture {
	f := newFixture(t)
	f.create("old")
	f.begin(nil, func(s *Session) { s.ServeStale(kind, server.Storage.Revision()) })
	f.create("new")
	return f
}

func TestOnlyPermittedReadsAreStale(t *testing.T) {
	f := staleFixture(t, "")
	current := fmt.Sprint(server.Storage.Revision())
	for _, version := range []string{"", current, "0"} {
		list := must(f.proxied.List(t.Context(), metav1.ListOptions{ResourceVersion: version}))
		must(f.proxied.Get(t.Context(), "old", metav1.GetOptions{ResourceVersion: version}))
		_, err := f.proxied.Get(t.Context(), "new", metav1.GetOptions{ResourceVersion: version})
		if signs := []bool{len(list.Items) == 1, err != nil, f.fired(), inTurn(f.session.HadStaleTolerantRead), len(inTurn(f.session.StaleReadable)) == 1}; slices.Contains(signs, version != "0") {
			t.Errorf("resourceVersion %q: signs of staleness: %v", version, signs)
		}
	}
	f = staleFixture(t, "/Secret")
	if list := must(f.proxied.List(t.Context(), metav1.ListOptions{ResourceVersion: "0"})); len(list.Items) != 2 || f.fired() {
		t.Error("another kind is stale")
	}
}

func TestAStaleCacheCatchesUpAfterTheElection(t *testing.T) {
	f := staleFixture(t, "")
	f.advance(time.Hour, false) // a slow start
	list := must(f.proxied.List(t.Context(), metav1.ListOptions{ResourceVersion: "0", Limit: 500}))
	w := must(f.proxied.Watch(t.Context(), metav1.ListOptions{ResourceVersion: list.ResourceVersion}))
	f.isStandby = true
	f.advance(time.Hour, false)
	f.isStandby = false
	f.advance(time.Second, false)
	expectEvents(t, w)
	f.advance(time.Minute, true)
	expectEvents(t, w, "ADDED new")
	if !f.session.stale.affects("example.dev/App") {
		t.Error("custom kinds must catch up last")
	}
	f.advance(time.Minute, true)
	f.advance(time.Hour, false)
}

func TestInitialEventsAreStaleOnlyAtAnyVersion(t *testing.T) {
	f := staleFixture(t, "")
	streaming := metav1.ListOptions{SendInitialEvents: new(true), AllowWatchBookmarks: true, ResourceVersionMatch: metav1.ResourceVersionMatchNotOlderThan}
	if _, err := f.proxied.Watch(t.Context(), streaming); !apierrors.IsInvalid(err) || !inTurn(f.session.StreamsLists) {
		t.Error("a consistent streaming list must be refused:", err)
	}
	streaming.ResourceVersion = "0"
	list, plain := must(f.proxied.Watch(t.Context(), streaming)), must(f.proxied.Watch(t.Context(), metav1.ListOptions{ResourceVersion: "0"}))
	expectEvents(t, list, "ADDED old", "BOOKMARK true")
	expectEvents(t, plain, "ADDED old")
	for range maxWriteRepeats { // a retry loop ends the hold without any time passing
		f.do("create new")
	}
	expectEvents(t, list, "ADDED new")
	expectEvents(t, plain, "ADDED new")
}

func TestADelayIsBounded(t *testing.T) {
	f := newFixture(t)
	f.begin(nil, func(s *Session) { s.DelayWatch("/ConfigMap", 500*time.Second) })
	w := must(f.proxied.Watch(t.Context(), metav1.ListOptions{}))
	if f.advance(time.Hour, false); f.fired() {
		t.Fatal("it fired without an event")
	}
	for f.create("a"); !f.fired(); {
		expectEvents(t, w)
	}
	f.advance(400*time.Second, false)
	expectEvents(t, w)
	f.advance(100*time.Second, true)
	expectEvents(t, w, "ADDED a")
}

func TestADisconnectedWatchMustListAgain(t *testing.T) {
	for _, kind := range []string{"/ConfigMap", "/Secret"} {
		f := newFixture(t)
		from := metav1.ListOptions{ResourceVersion: f.create("a").ResourceVersion}
		f.begin(nil, nil)
		w := must(f.proxied.Watch(t.Context(), from))
		inTurn(func() any { f.session.Disconnect(kind); return nil })
		f.do("create b")
		if f.advance(0, true); f.fired() != (kind == "/ConfigMap") {
			t.Fatal(kind, "fired:", f.fired())
		}
		if kind == "/Secret" {
			expectEvents(t, w, "ADDED b")
			continue
		}
		if e, isOpen := <-w.ResultChan(); isOpen {
			t.Fatal(e)
		}
		expectEvents(t, must(f.proxied.Watch(t.Context(), from)), "ERROR 410")
		expectEvents(t, must(f.proxied.Watch(t.Context(), metav1.ListOptions{})), "ADDED a", "ADDED b")
	}
}
