package election

import (
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func parse(format string, arguments ...any) *unstructured.Unstructured {
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal(fmt.Appendf(nil, format, arguments...), o); err != nil {
		panic(err)
	}
	return o
}

func lease(metadata, holder string) *unstructured.Unstructured {
	return parse(`
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {%s}
spec: {holderIdentity: %s}`, metadata, holder)
}

func cluster() []*unstructured.Unstructured {
	return []*unstructured.Unstructured{
		parse("{apiVersion: example.dev/v1, kind: App, metadata: {name: main, uid: u-1}}"),
	}
}

const complete = ", acquireTime: t, leaseTransitions: 0, leaseDurationSeconds: 15"

func TestLocksAreDistinguishedFromData(t *testing.T) {
	const configMap = `
apiVersion: v1
kind: ConfigMap
metadata: {annotations: {%s: '{"holderIdentity": "p"}'}}
data: {%s}`
	lock, data := [3]Event{Transfer, Renewal, Renewal}, [3]Event{}
	for o, want := range map[*unstructured.Unstructured][3]Event{
		lease("name: a", "p"+complete):                                      lock,
		lease("name: a, labels: {a: b}", "host_1"+complete):                 lock,
		lease("name: leader", "p"):                                          lock,
		parse(configMap, annotation, ""):                                    lock,
		lease("name: a", "p"):                                               {Ordinary, Ordinary, Transfer},
		parse(configMap, annotation, "a: b"):                                data,
		lease("name: a", "shop/main"+complete):                              data,
		lease("name: leader", "u-1"):                                        data,
		lease("name: leader, ownerReferences: [{kind: App}]", "p"+complete): data,
	} {
		l := NewLocks("host", nil)
		got := [3]Event{l.Observe(nil, o, cluster), l.Observe(o, o, cluster), l.Observe(o, o, cluster)}
		if got != want {
			t.Errorf("events of three writes of %v: got %v, want %v", o, got, want)
		}
	}
}

func TestARestartedLeaderMayRenewAnApplicationsLeaseFirst(t *testing.T) {
	l := NewLocks("host", []*unstructured.Unstructured{lease("name: leader", "p")})
	data := lease("name: database, labels: {a: b}", "operation"+complete)
	for range 4 {
		if got := l.Observe(data, data, cluster); got != Ordinary {
			t.Fatalf("event for an application's Lease: got %v, want Ordinary (%v)", got, Ordinary)
		}
	}
}

func TestWaitingForALockIsBounded(t *testing.T) {
	old, now := lease("name: a", "p"+complete), time.Unix(0, 0)
	l := NewLocks("host", []*unstructured.Unstructured{old})
	l.Restarted(now)
	if !l.IsAwaited(now.Add(20 * time.Second)) {
		t.Error("IsAwaited just after the lease expires: got false, want true")
	}
	if l.IsAwaited(now.Add(5 * time.Minute)) {
		t.Error("IsAwaited after 5 minutes: got true, want false")
	}
	if got := l.Observe(old, lease("name: a", "q"+complete), cluster); got != Transfer {
		t.Errorf("event for a new holder: got %v, want Transfer (%v)", got, Transfer)
	}
	if l.IsAwaited(now) {
		t.Error("IsAwaited after the lock is acquired: got true, want false")
	}
	if jump, _ := l.SafeJump(); jump != 5*time.Second {
		t.Errorf("SafeJump: got %v, want 5s", jump)
	}
}
