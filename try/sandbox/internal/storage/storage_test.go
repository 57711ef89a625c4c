package storage

import (
	"context"
	"net"
	"strconv"
	"testing"
	"time"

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
	_, err := c.Txn(t.Context()).If(clientv3.Compare(clientv3.ModRevision(key), "=", 0)).Then(clientv3.OpPut(key, value)).Commit()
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
		t.Fatal("no watch response")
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
		if e := next(t, watch).Events[0]; e.IsCreate() != (i == 0) || e.IsCreate() != (e.PrevKv == nil) || e.Kv.ModRevision != revision {
			t.Errorf("event %d is %v", i, e)
		}
	}
}

func TestWatchFromBeforeAReset(t *testing.T) {
	s := New()
	c := serve(t, s)
	s.Reset(oneKey(5), 10)
	all := c.Watch(t.Context(), "/", clientv3.WithPrefix(), clientv3.WithRev(6))
	outdated, current := c.Watch(t.Context(), "/a", clientv3.WithRev(5)), c.Watch(t.Context(), "/a", clientv3.WithRev(6))
	s.Advance(nil, 11)
	if next(t, all).CompactRevision != 10 || next(t, outdated).CompactRevision != 10 {
		t.Error("a watch silently skipped changes")
	}
	if r := next(t, current); len(r.Events) != 1 {
		t.Errorf("the watch of an unchanged key got %v", r)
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
			t.Errorf("after a reset to %d: %v", revision, r)
		}
	}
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
			t.Fatalf("write %d has the event %s", i, key)
		}
		select {
		case <-changes:
			return
		case <-deadline:
			t.Fatal("the connection is never replaced")
		default:
		}
	}
}
