package sandbox

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"stopgap.dev/sandbox/internal/protocol"
)

// The memory of a running program cannot be saved. A snapshot that has any names its protocol.Origin instead,
// and is restored by repeating that run. The Pods and the dependency then go on, as they would after a crash
// of the controller.

// errReached ends a run that has repeated another up to its goal.
var errReached = errors.New("the snapshot is reached")

// reach leaves the World halted in the state of a snapshot that has an origin.
func (s *sandbox) reach(goal *protocol.Snapshot) error {
	r, err := begin(s, goal.Origin.Request, runOptions{isCautious: goal.Origin.IsCautious, goal: goal})
	if err != nil {
		return err
	}
	r.loop()
	cause := context.Cause(r.ctx)
	if cause == errReached {
		r.watchdog.Stop()
		s.detachRun()
		return nil
	}
	r.end()
	if _, isEnding := cause.(ending); isEnding {
		return notRepeated(fmt.Sprint("it ended earlier, with ", cause))
	}
	return cause
}

func notRepeated(observed string) error {
	return &protocol.Failure{
		Source:  protocol.Failure_SERVER,
		Message: "restoring the Pods or the dependency needs an exact repetition of an earlier run, but " + observed,
	}
}

// origin returns the value of Snapshot.origin for the run's next snapshot.
func (r *run) origin() *protocol.Origin {
	s := r.sandbox
	isRepeatable := s.world.Virtual() && r.request.RecordAt == ""
	if !isRepeatable || !s.kubelet.HasHiddenState() && !s.stubs.NeedsHistory() {
		return nil
	}
	isDumped := s.stubs.WatchesCommits() && !s.kubelet.HasHiddenState()
	return &protocol.Origin{Request: r.request, Number: r.saves, IsCautious: r.options.isCautious, IsDumped: isDumped}
}

// checkGoal follows each snapshot.
func (r *run) checkGoal() {
	goal := r.options.goal
	if goal == nil || r.saves != goal.Origin.Number {
		return
	}
	reached, err := r.sandbox.snapshots.Load(r.name)
	if !r.check(err) {
		return
	}
	reached.Hidden = goal.Hidden   // the API server's own records have random UIDs
	reached.OwnPods = goal.OwnPods // the next run restores these from goal
	if parts := differingParts(reached, goal); len(parts) > 0 {
		observed := fmt.Sprintf("its snapshot %d differs in %s", r.saves, strings.Join(parts, ", "))
		r.stop(notRepeated(observed + differingLogLine(goal.Logs, reached.Logs, r.sandbox.snapshots.Blob)))
		return
	}
	if err := r.stubs.Confirm(); err != nil {
		r.stop(notRepeated(err.Error()))
		return
	}
	r.stop(errReached)
	r.sandbox.world.Halt()
}

// differingParts returns the names of the fields that differ, with the first such key of a stored object.
func differingParts(a, b *protocol.Snapshot) (parts []string) {
	first, second := a.ProtoReflect(), b.ProtoReflect()
	fields := first.Descriptor().Fields()
	for i := range fields.Len() {
		if field := fields.Get(i); !first.Get(field).Equal(second.Get(field)) {
			parts = append(parts, string(field.Name()))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(a.Objects)) {
		if a.Objects[key] != b.Objects[key] {
			return append(parts, "first at "+key)
		}
	}
	return parts
}

// differingLogLine returns a clause with the first line in which two values of Snapshot.logs differ, or "".
func differingLogLine(before, now map[string]string, read func(digest string) ([]byte, error)) string {
	for _, key := range slices.Sorted(maps.Keys(before)) {
		first, firstErr := read(before[key])
		second, secondErr := read(now[key])
		if firstErr != nil || secondErr != nil {
			continue
		}
		firstLines, secondLines := strings.Split(string(first), "\n"), strings.Split(string(second), "\n")
		for i := range min(len(firstLines), len(secondLines)) {
			if firstLines[i] != secondLines[i] {
				return fmt.Sprintf("; a container printed %.300q, and now %.300q", firstLines[i], secondLines[i])
			}
		}
	}
	return ""
}

// send passes a result to the client, which knows those of a repeated run already.
func (r *run) send(message proto.Message) {
	if r.options.goal == nil && r.probe == nil {
		r.sandbox.out.Send(message)
	} else {
		r.sandbox.beat()
	}
}
