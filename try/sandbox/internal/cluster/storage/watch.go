package storage

import (
	"cmp"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// stream is one gRPC stream, which carries any number of watches. Store.mu guards it.
type stream struct {
	queue   []*pb.WatchResponse
	ready   chan struct{} // signals that queue is not empty
	watches int64         // the number created
}

type watcher struct {
	keys     keyRange
	start    int64 // earlier changes are not delivered
	position int64 // the last revision that the client was sent
	stream   *stream
	id       int64
}

func (t *stream) send(r *pb.WatchResponse) {
	t.queue = append(t.queue, r)
	select {
	case t.ready <- struct{}{}:
	default:
	}
}

func (s *Store) deliver(w *watcher, event *mvccpb.Event) {
	if w.keys.contains(string(event.Kv.Key)) {
		s.watchActivity++
		w.position = event.Kv.ModRevision
		w.stream.send(&pb.WatchResponse{Header: s.header(), WatchId: w.id, Events: []*mvccpb.Event{event}})
	}
}

// Watch serves a stream until the client closes it. Events always include the previous entry.
func (s *service) Watch(client pb.Watch_WatchServer) error {
	t := &stream{ready: make(chan struct{}, 1)}
	go s.receive(client, t)
	for {
		select {
		case <-client.Context().Done():
			return client.Context().Err()
		case <-t.ready:
		}
		s.mu.Lock()
		queue := t.queue
		t.queue = nil
		s.mu.Unlock()
		for _, r := range queue {
			if err := client.Send(r); err != nil {
				return err
			}
		}
	}
}

func (s *Store) receive(client pb.Watch_WatchServer, t *stream) {
	for open := true; open; {
		q, err := client.Recv()
		s.mu.Lock()
		switch {
		case err != nil:
			s.closeWatchers(func(w *watcher) bool { return w.stream == t })
			open = false
		case q.GetCreateRequest() != nil:
			s.openWatcher(t, q.GetCreateRequest())
		case q.GetCancelRequest() != nil:
			id := q.GetCancelRequest().WatchId
			s.closeWatchers(func(w *watcher) bool { return w.stream == t && w.id == id })
			t.send(&pb.WatchResponse{Header: s.header(), WatchId: id, Canceled: true})
		case q.GetProgressRequest() != nil:
			t.send(&pb.WatchResponse{Header: s.header(), WatchId: -1})
		}
		s.mu.Unlock()
	}
}

func (s *Store) closeWatchers(matches func(*watcher) bool) {
	for w := range s.watchers {
		if matches(w) {
			delete(s.watchers, w)
		}
	}
}

func (s *Store) openWatcher(t *stream, q *pb.WatchCreateRequest) {
	start := cmp.Or(q.StartRevision, s.revision+1)
	w := &watcher{keys: keyRange{string(q.Key), string(q.RangeEnd)}, start: start, position: start - 1, stream: t, id: t.watches}
	t.watches++
	s.watchActivity++
	t.send(&pb.WatchResponse{Header: s.header(), WatchId: w.id, Created: true})
	if s.resume(w) {
		return
	}
	if !s.hasHistoryFor(w) {
		t.send(&pb.WatchResponse{Header: s.header(), WatchId: w.id, Canceled: true, CompactRevision: s.oldest})
		return
	}
	s.watchers[w] = true
	for _, c := range s.after(w.position) {
		s.deliver(w, c.Event)
	}
	if log := s.logs[w.keys]; log != nil { // the informer may have listed again
		log.addPosition(w.position)
	}
}

// hasHistoryFor reports whether all changes that w asks for are known. For a single key, that holds
// from its last write before the Reset.
func (s *Store) hasHistoryFor(w *watcher) bool {
	if w.position >= s.oldest {
		return true
	}
	entry := s.contentsAt(s.oldest)[w.keys.key]
	return w.keys.end == "" && entry != nil && entry.ModRevision <= w.position
}
