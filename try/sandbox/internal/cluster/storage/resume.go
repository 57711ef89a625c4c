package storage

import "go.etcd.io/etcd/api/v3/mvccpb"

// kube-apiserver's informers reopen their watches every few minutes, and whenever it drops a connection
// (see connectionAge). Events in transit are then lost. The history cannot supply them after a Reset, which
// discards it and reuses its revisions, so each informer's key range has a log of its own.

// resumeLog holds the events of a key range that its informer may not have handled.
type resumeLog struct {
	events []*mvccpb.Event
	// next maps each revision at which a client may be to the index of the following event. For a
	// revision that recurs it has the lowest, since an informer tolerates repeated events.
	next map[int64]int
}

// addPosition records that a client at a revision lacks none of the events so far.
func (l *resumeLog) addPosition(revision int64) {
	if _, isKnown := l.next[revision]; !isKnown {
		l.next[revision] = len(l.events)
	}
}

// MakeWatchesResumable lets the currently open watches be reopened from the last revision that their
// clients have received, even if a Reset has invalidated it. They must have received all events so far.
func (s *Store) MakeWatchesResumable() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for w := range s.watchers {
		s.logs[w.keys] = s.emptyLog(w.keys)
	}
}

// emptyLog returns a log that starts where the open watches of a key range are.
func (s *Store) emptyLog(keys keyRange) *resumeLog {
	log := &resumeLog{next: map[int64]int{}}
	for w := range s.watchers {
		if w.keys == keys {
			log.addPosition(w.position)
		}
	}
	return log
}

func (s *Store) logEvent(event *mvccpb.Event) {
	for keys, log := range s.logs {
		if keys.contains(string(event.Kv.Key)) {
			log.events = append(log.events, event)
			log.addPosition(event.Kv.ModRevision)
		}
	}
}

// resume sends w the logged events after its position, and reports whether a log has that position.
func (s *Store) resume(w *watcher) bool {
	log := s.logs[w.keys]
	if log == nil {
		return false
	}
	next, isKnown := log.next[w.position]
	if !isKnown {
		return false
	}
	w.start = 0
	s.watchers[w] = true
	for _, event := range log.events[next:] {
		s.deliver(w, event)
	}
	return true
}

// WatchActivity returns a number that grows whenever a watch is opened or is sent an event.
func (s *Store) WatchActivity() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watchActivity
}

// Acknowledge declares that the clients of the open watches have handled all that they were sent when
// WatchActivity returned activity. It reports whether the informers are then up to date: nothing has been
// sent since, and no event awaits a resumable watch that is closed. Closed watches of single keys do not
// count, because they belong to controllers that may have finished.
func (s *Store) Acknowledge(activity int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if activity != s.watchActivity {
		return false
	}
	isUpToDate := true
	for keys, log := range s.logs {
		if len(log.events) == 0 {
			continue
		}
		empty := s.emptyLog(keys)
		if isWatched := len(empty.next) > 0; isWatched {
			s.logs[keys] = empty
		} else if keys.end != "" {
			isUpToDate = false
		}
	}
	return isUpToDate
}
