package storage

import (
	"context"
	"net"
	"slices"
	"strconv"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func connect(t *testing.T, address net.Addr) *clientv3.Client {
	c, err := clientv3.NewFromURL(address.String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func serve(t *testing.T, s *Store) *clientv3.Client {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := NewServer(s, func(key, value, _ []byte, _ int64) ([]byte, []byte) { return key, value })
	t.Cleanup(server.Stop)
	go server.Serve(listener)
	return connect(t, listener.Addr())
}

func create(t *testing.T, c *clientv3.Client, key, value string) error {
	isNew := clientv3.Compare(clientv3.ModRevision(key), "=", 0)
	_, err := c.Txn(t.Context()).If(isNew).Then(clientv3.OpPut(key, value)).Commit()
	return err
}

func next(t *testing.T, watch clientv3.WatchChan) (r clientv3.WatchResponse) {
	t.Helper()
	open := false
	select {
	case r, open = <-watch:
	case <-time.After(time.Minute):
	}
	if !open {
		t.Fatal("the watch closed or was silent for a minute, want a response")
	}
	return r
}

func oneKey(revision int64) Contents {
	return Contents{"/a": {Key: []byte("/a"), ModRevision: revision}}
}

// kube-apiserver ends a watch with "PrevKv=nil" if an event is neither.
func TestResetEventsAreCreationsOrHaveThePreviousEntry(t *testing.T) {
	s := New()
	watch := serve(t, s).Watch(t.Context(), "/a")
	for i, revision := range []int64{5, 9, 5, 2} {
		s.Reset(oneKey(revision), 10)
		e := next(t, watch).Events[0]
		if got, want := e.IsCreate(), i == 0; got != want {
			t.Errorf("IsCreate of event %d: got %v, want %v", i, got, want)
		}
		if got, want := e.PrevKv != nil, !e.IsCreate(); got != want {
			t.Errorf("event %d has a previous entry: got %v, want %v", i, got, want)
		}
		if got := e.Kv.ModRevision; got != revision {
			t.Errorf("revision of event %d: got %d, want %d", i, got, revision)
		}
	}
}

func TestWatchFromBeforeAReset(t *testing.T) {
	s := New()
	c := serve(t, s)
	s.Reset(oneKey(5), 10)
	all := c.Watch(t.Context(), "/", clientv3.WithPrefix(), clientv3.WithRev(6))
	outdated := c.Watch(t.Context(), "/a", clientv3.WithRev(5))
	current := c.Watch(t.Context(), "/a", clientv3.WithRev(6))
	s.Write("/a", nil)
	if got := next(t, all).CompactRevision; got != 10 {
		t.Errorf("CompactRevision for the watch of all keys: got %d, want 10", got)
	}
	if got := next(t, outdated).CompactRevision; got != 10 {
		t.Errorf("CompactRevision for the watch of a changed key: got %d, want 10", got)
	}
	if r := next(t, current); len(r.Events) != 1 {
		t.Errorf("watch of an unchanged key: got %v, want 1 event", r)
	}
}

func TestResumableWatchSurvivesResets(t *testing.T) {
	for _, revision := range []int64{3, 90} {
		s := New()
		c := serve(t, s)
		s.Reset(nil, 50)
		ctx, cancel := context.WithCancel(t.Context())
		c.Watch(ctx, "/", clientv3.WithPrefix(), clientv3.WithRev(51))
		s.MakeWatchesResumable()
		s.Reset(nil, revision)
		cancel()
		watch := c.Watch(t.Context(), "/", clientv3.WithPrefix(), clientv3.WithRev(51))
		create(t, c, "/a", "")
		if r := next(t, watch); len(r.Events) != 1 {
			t.Errorf("watch after a reset to %d: got %v, want 1 event", revision, r)
		}
	}
}

// openAt opens a watch of all keys for a client at a revision. Its stream only queues the responses.
func openAt(s *Store, position int64) *stream {
	t := &stream{}
	s.openWatcher(t, &pb.WatchCreateRequest{Key: []byte("/"), RangeEnd: []byte("0"), StartRevision: position + 1})
	return t
}

func closeStream(s *Store, t *stream) {
	s.closeWatchers(func(w *watcher) bool { return w.stream == t })
}

func expectRevisions(t *testing.T, watch *stream, want ...int64) {
	t.Helper()
	var got []int64
	for _, response := range watch.queue {
		for _, event := range response.Events {
			got = append(got, event.Kv.ModRevision)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the events have the revisions %v, want %v", got, want)
	}
}

func TestResumedWatchGetsTheEventsThatWereInTransit(t *testing.T) {
	s := New()
	s.Reset(nil, 50)
	first := openAt(s, 50)
	s.MakeWatchesResumable()
	s.Reset(oneKey(50), 50) // the client's revision recurs
	s.Reset(oneKey(5), 10)
	s.Write("/b", []byte{})
	closeStream(s, first)
	expectRevisions(t, openAt(s, 50), 50, 5, 11)
	expectRevisions(t, openAt(s, 5), 11)
}

func TestWatchStaysResumableAfterANewList(t *testing.T) {
	s := New()
	first := openAt(s, 1)
	s.MakeWatchesResumable()
	closeStream(s, first)
	s.Reset(nil, 50)
	closeStream(s, openAt(s, 50))
	s.Reset(oneKey(5), 10)
	expectRevisions(t, openAt(s, 50), 5)
}

func TestAcknowledgeWaitsForAClosedWatchThatLacksEvents(t *testing.T) {
	s := New()
	first := openAt(s, 1)
	s.MakeWatchesResumable()
	closeStream(s, first)
	if !s.Acknowledge(s.WatchActivity()) {
		t.Error("Acknowledge when no event is missing: got false, want true")
	}
	s.Reset(oneKey(5), 10)
	whileClosed := s.WatchActivity()
	if s.Acknowledge(whileClosed) {
		t.Error("Acknowledge while a closed watch lacks an event: got true, want false")
	}
	openAt(s, 1)
	if s.Acknowledge(whileClosed) {
		t.Error("Acknowledge while the event is in transit: got true, want false")
	}
	if !s.Acknowledge(s.WatchActivity()) {
		t.Error("Acknowledge after the event is handled: got false, want true")
	}
	expectRevisions(t, openAt(s, 1)) // the log has dropped it
}

func TestWritesMoveToNewConnectionsWithoutAnError(t *testing.T) {
	defer func(age time.Duration) { connectionAge = age }(connectionAge)
	connectionAge = 50 * time.Millisecond
	c := serve(t, New())
	watch := c.Watch(t.Context(), "", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	next(t, watch)
	changes := make(chan bool)
	go func() {
		for range 3 {
			c.ActiveConnection().WaitForStateChange(t.Context(), c.ActiveConnection().GetState())
		}
		close(changes)
	}()
	for i, deadline := 0, time.After(time.Minute); ; i++ {
		if err := create(t, c, strconv.Itoa(i), "value"); err != nil {
			t.Fatal(err)
		}
		if key := next(t, watch).Events[0].Kv.Key; string(key) != strconv.Itoa(i) {
			t.Fatalf("key in the event of write %d: got %q, want %q", i, key, strconv.Itoa(i))
		}
		select {
		case <-changes:
			return
		case <-deadline:
			t.Fatal("the connection changed its state fewer than 3 times in a minute, want it replaced")
		default:
		}
	}
}
