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
		t.Fatalf("events: got %q, want %q", got, want)
	}
}

// staleFixture has the ConfigMap "old" in its stale state, and also "new" in its current state.
func staleFixture(t *testing.T, kind string) *fixture {
	f := newFixture(t)
	f.create("old")
	f.begin(func(s *Session) { s.ServeStale(kind, server.Storage.Revision(), f.fire) })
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
		for sign, got := range map[string]bool{
			"the list has one item":        len(list.Items) == 1,
			"reading the new object fails": err != nil,
			"the fault has fired":          f.fired(),
			"HadStaleTolerantRead":         inTurn(f.session.HadStaleTolerantRead),
			"StaleReadable has one entry":  len(inTurn(f.session.StaleReadable)) == 1,
		} {
			if want := version == "0"; got != want {
				t.Errorf("resourceVersion %q: %s: got %v, want %v", version, sign, got, want)
			}
		}
	}
	f = staleFixture(t, "/Secret")
	list := must(f.proxied.List(t.Context(), metav1.ListOptions{ResourceVersion: "0"}))
	if got := len(list.Items); got != 2 {
		t.Errorf("ConfigMaps while only Secrets are stale: got %d, want 2", got)
	}
	if f.fired() {
		t.Error("fired after a list of another kind: got true, want false")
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
		t.Error("a custom kind is stale after the built-in ones caught up: got false, want true")
	}
	f.advance(time.Minute, true)
	f.advance(time.Hour, false)
}

func TestInitialEventsAreStaleOnlyAtAnyVersion(t *testing.T) {
	f := staleFixture(t, "")
	streaming := streamingList()
	if _, err := f.proxied.Watch(t.Context(), streaming); !apierrors.IsInvalid(err) {
		t.Errorf("consistent streaming list: got %v, want Invalid", err)
	}
	if !inTurn(f.session.StreamsLists) {
		t.Error("StreamsLists: got false, want true")
	}
	streaming.ResourceVersion = "0"
	list := must(f.proxied.Watch(t.Context(), streaming))
	plain := must(f.proxied.Watch(t.Context(), metav1.ListOptions{ResourceVersion: "0"}))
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
	f.begin(func(s *Session) { s.DelayWatch("/ConfigMap", 500*time.Second, f.fire) })
	w := must(f.proxied.Watch(t.Context(), metav1.ListOptions{}))
	if f.advance(time.Hour, false); f.fired() {
		t.Fatal("fired without an event: got true, want false")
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
		f.begin(nil)
		w := must(f.proxied.Watch(t.Context(), from))
		inTurn(func() any { f.session.Disconnect(kind, f.fire); return nil })
		f.do("create b")
		f.advance(0, true)
		if got, want := f.fired(), kind == "/ConfigMap"; got != want {
			t.Fatalf("fired after disconnecting %s: got %v, want %v", kind, got, want)
		}
		if kind == "/Secret" {
			expectEvents(t, w, "ADDED b")
			continue
		}
		if e, isOpen := <-w.ResultChan(); isOpen {
			t.Fatalf("disconnected watch: got the event %v, want it closed", e)
		}
		expectEvents(t, must(f.proxied.Watch(t.Context(), from)), "ERROR 410")
		expectEvents(t, must(f.proxied.Watch(t.Context(), metav1.ListOptions{})), "ADDED a", "ADDED b")
	}
}
