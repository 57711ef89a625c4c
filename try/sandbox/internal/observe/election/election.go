// Package election recognizes leader election locks among the objects that a controller writes.
// Their renewals are not work, and their holders differ in every run.
//
// See: k8s.io/client-go/tools/leaderelection/resourcelock
package election

import (
	"encoding/json"
	"iter"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const (
	leaseKind  = "coordination.k8s.io/Lease"
	annotation = "control-plane.alpha.kubernetes.io/leader"
)

// Lock is the state of a Lease, or of a ConfigMap or Endpoints object with a leader annotation.
type Lock struct {
	Holder   string        // empty if the lock is released
	Duration time.Duration // 0 if the object does not state it
	// Whether the record has the fields that election libraries write.
	isComplete bool
}

// Takeover bounds the time that a candidate needs to acquire the lock from a dead holder: a lease
// duration and a retry period, which is shorter.
func (l Lock) Takeover() time.Duration { return 2*l.Duration + time.Minute }

// Parse returns the lock that an object represents, if it has the form of one. o may be nil.
func Parse(o *unstructured.Unstructured) (Lock, bool) {
	var text []byte
	switch {
	case o == nil:
	case KeyOf(o).GroupKind == leaseKind:
		text, _ = json.Marshal(o.Object["spec"])
	case KeyOf(o).GroupKind == "/ConfigMap", KeyOf(o).GroupKind == "/Endpoints":
		text = []byte(o.GetAnnotations()[annotation])
	}
	var record struct {
		HolderIdentity       string
		LeaseDurationSeconds json.Number // the Python client writes a string
		AcquireTime          any
		LeaseTransitions     any
	}
	if json.Unmarshal(text, &record) != nil {
		return Lock{}, false
	}
	seconds, _ := record.LeaseDurationSeconds.Int64()
	return Lock{
		Holder:     record.HolderIdentity,
		Duration:   time.Duration(seconds) * time.Second,
		isComplete: record.AcquireTime != nil && record.LeaseTransitions != nil,
	}, true
}

// Key names a lock. GroupKind is "/ConfigMap", for example.
type Key struct{ GroupKind, Namespace, Name string }

// KeyOf returns the name of an object.
func KeyOf(o *unstructured.Unstructured) Key {
	return Key{o.GroupVersionKind().Group + "/" + o.GetKind(), o.GetNamespace(), o.GetName()}
}

// Event classifies a write.
type Event int

const (
	Ordinary Event = iota // the write changes application data
	Renewal               // the holder stays the same
	Transfer              // the lock is acquired or released
)

// Locks tracks the locks of one run. It is not safe for concurrent use.
type Locks struct {
	hostname string
	expected []string // see Expect
	known    map[Key]Lock
	awaited  map[Key]time.Time // locks of a dead process, and when to stop waiting for each
	renewals map[Key]int       // of Leases that the process acquired before doing any work
	hasWork  bool
}

// NewLocks returns a tracker for processes on the named host. stored holds the known locks.
func NewLocks(hostname string, stored []*unstructured.Unstructured) *Locks {
	l := &Locks{}
	l.Reset(hostname, stored)
	return l
}

// Reset forgets all but the names of Expect. Its arguments are those of NewLocks.
func (l *Locks) Reset(hostname string, stored []*unstructured.Unstructured) {
	*l = Locks{hostname: hostname, expected: l.expected, known: map[Key]Lock{}, awaited: map[Key]time.Time{}, renewals: map[Key]int{}}
	for _, o := range stored {
		if lock, ok := Parse(o); ok {
			l.known[KeyOf(o)] = lock
		}
	}
}

// Expect makes Leases count as locks from their first write on. names are the Leases of an earlier run,
// in which it may have taken two renewals to recognize them.
func (l *Locks) Expect(names []string) { l.expected = names }

// Leases returns NAMESPACE/NAME for each Lease that is known to be a lock, sorted.
func (l *Locks) Leases() (names []string) {
	for key := range l.known {
		if key.GroupKind == leaseKind {
			names = append(names, key.Namespace+"/"+key.Name)
		}
	}
	slices.Sort(names)
	return names
}

// Observe classifies the controller's write to an object. Either version may be nil. objects is the
// whole cluster.
func (l *Locks) Observe(before, after *unstructured.Unstructured, objects func() []*unstructured.Unstructured) Event {
	lock, isLock := Parse(after)
	if !isLock {
		if before != nil && l.Has(KeyOf(before)) {
			l.Forget(KeyOf(before))
			return Transfer
		}
		l.hasWork = true
		return Ordinary
	}
	key := KeyOf(after)
	old, _ := Parse(before)
	wasKnown := l.Has(key)
	isUnknownLease := !wasKnown && after.GetKind() == "Lease"
	if hasData(after) || (isUnknownLease && !l.electsLeader(after, old, lock, objects())) {
		l.Forget(key)
		return Ordinary
	}
	l.known[key] = lock
	delete(l.awaited, key)
	if wasKnown && old.Holder == lock.Holder {
		return Renewal
	}
	return Transfer
}

// hasData reports whether a ConfigMap or Endpoints object is more than a lock.
func hasData(o *unstructured.Unstructured) bool {
	return slices.ContainsFunc([]string{"data", "binaryData", "subsets"}, func(field string) bool {
		return o.Object[field] != nil && reflect.ValueOf(o.Object[field]).Len() > 0
	})
}

var lockName = regexp.MustCompile(`leader|\belection`)

// electsLeader distinguishes a leader's Lease from one that is application data.
func (l *Locks) electsLeader(o *unstructured.Unstructured, old, lock Lock, objects []*unstructured.Unstructured) bool {
	if lock.Holder == "" || belongsToObject(o, lock.Holder, objects) {
		return false
	}
	key := KeyOf(o)
	if _, isCandidate := l.renewals[key]; isCandidate && old.Holder == lock.Holder {
		l.renewals[key]++
	} else if !l.hasWork && len(l.known) == 0 { // an elected leader may begin with an application's Lease
		l.renewals[key] = 0
	}
	isPlain := len(o.GetLabels())+len(o.GetAnnotations()) == 0
	isFromLibrary := lock.isComplete && (isPlain || strings.HasPrefix(lock.Holder, l.hostname))
	keepsRenewing := l.renewals[key] >= 2
	isExpected := slices.Contains(l.expected, key.Namespace+"/"+key.Name)
	return isExpected || lockName.MatchString(key.Name) || isFromLibrary || keepsRenewing
}

// belongsToObject reports whether a Lease is owned or held by something other than a process.
func belongsToObject(lease *unstructured.Unstructured, holder string, objects []*unstructured.Unstructured) bool {
	isOtherOwner := func(o metav1.OwnerReference) bool { return o.Kind != "Pod" && o.Kind != "Deployment" }
	if slices.ContainsFunc(lease.GetOwnerReferences(), isOtherOwner) {
		return true
	}
	return slices.ContainsFunc(objects, func(o *unstructured.Unstructured) bool {
		group := o.GroupVersionKind().Group
		isCustom := strings.Contains(group, ".") && !strings.HasSuffix(group, ".k8s.io")
		if mayHold := isCustom || group == "batch" || o.GetKind() == "Node"; !mayHold {
			return false
		}
		return slices.Contains(strings.Split(holder, "/"), o.GetName()) || strings.Contains(holder, string(o.GetUID()))
	})
}

// Has reports whether an object is known to be a lock.
func (l *Locks) Has(key Key) bool {
	_, ok := l.known[key]
	return ok
}

// Forget records that an object is no longer a lock.
func (l *Locks) Forget(key Key) {
	delete(l.known, key)
	delete(l.awaited, key)
}

// All yields the known locks, in no particular order.
func (l *Locks) All() iter.Seq2[Key, Lock] { return maps.All(l.known) }

// Holders returns the holder of each lock that is not released.
func (l *Locks) Holders() map[Key]string {
	holders := map[Key]string{}
	for key, lock := range l.known {
		if lock.Holder != "" {
			holders[key] = lock.Holder
		}
	}
	return holders
}

// Restarted records that a new process has begun to compete for the locks of a dead one.
func (l *Locks) Restarted(now time.Time) {
	l.hasWork = false
	for key := range l.Holders() {
		l.awaited[key] = now.Add(l.known[key].Takeover())
	}
}

// IsAwaited reports whether the new process is presumably still waiting for a lock.
func (l *Locks) IsAwaited(now time.Time) bool {
	for _, until := range l.awaited {
		if now.Before(until) {
			return true
		}
	}
	return false
}

// SafeJump returns a clock jump that is too short for any held lock to expire, if one is held.
func (l *Locks) SafeJump() (jump time.Duration, isHeld bool) {
	for key := range l.Holders() {
		safe := l.known[key].Duration / 3
		if safe <= 0 {
			safe = 2 * time.Second
		}
		if !isHeld || safe < jump {
			jump, isHeld = safe, true
		}
	}
	return jump, isHeld
}
