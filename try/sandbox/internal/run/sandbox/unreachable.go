package sandbox

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/protocol"
)

// explain returns the value of Observations.unreachable for the run of q, which has just ended. It repeats the
// start of that run to learn the ports, and again for the protocols. Other runs with these misses reuse the result.
func (s *sandbox) explain(misses []*application.Miss, q *protocol.RunRequest) (calls []*protocol.Unreachable) {
	var key string
	for _, m := range misses {
		calls = append(calls, m.Unreachable)
		key += fmt.Sprintln(m.Host, m.Object, m.Port)
	}
	if len(q.Faults) > 0 { // no message describes those of a derived edit
		return calls
	}
	if known, isKnown := s.explained[key]; isKnown || len(calls) == 0 {
		return known
	}
	s.explained[key] = calls
	s.addTo(calls, application.AddSources)
	defer s.addTo(calls, application.AddFromURLs)
	if isCheap := s.world.Virtual() && !s.hasImages() && q.RecordAt == ""; !isCheap {
		return calls
	}
	if slices.ContainsFunc(calls, func(call *protocol.Unreachable) bool { return call.Port == 0 }) {
		s.probe(misses, q)
	}
	s.probe(misses, q)
	s.addTo(calls, application.AddSources) // from the objects at the time of the call, which the workload may have deleted later
	return calls
}

func (s *sandbox) addTo(calls []*protocol.Unreachable, add func(*protocol.Unreachable, *protocol.Campaign, []*unstructured.Unstructured)) {
	for _, call := range calls {
		add(call, s.opened.GetCampaign(), slices.Concat(s.snapshots.Objects(), s.snapshots.Hidden()))
	}
}

// probe ignores failures, because only a message depends on it.
func (s *sandbox) probe(misses []*application.Miss, q *protocol.RunRequest) {
	if s.interrupted.Err() != nil {
		return
	}
	s.beat()
	r, err := begin(s, q, runOptions{snapshot: s.start})
	if err != nil {
		return
	}
	r.probe = s.network.Router.StartProbe(misses)
	r.loop()
	r.probe.Update()
	r.end()
}
