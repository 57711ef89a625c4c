package controllers

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// settleWithout postpones each request for an object whose name starts with the prefix, and performs the others.
func (s *store) settleWithout(prefix string) {
	s.t.Helper()
	s.settleUnless(func(act *Act) bool { return strings.HasPrefix(act.Name, prefix) })
}

// settleUnless postpones the selected requests, and performs the others.
func (s *store) settleUnless(isRefused func(*Act) bool) {
	s.t.Helper()
	s.options.Postponed = map[string]bool{}
	for range 600 {
		act, err := Next(s.all(), s.options)
		switch {
		case err != nil:
			s.t.Fatal(err)
		case act == nil:
			return
		case isRefused(act):
			s.options.Postponed[act.Key()] = true
		default:
			s.do(act)
		}
	}
	s.t.Fatal("the cluster has not converged after 600 steps")
}

func TestAPostponedRequestHoldsUpNoOtherWorkload(t *testing.T) {
	const server = `
apiVersion: apps/v1
kind: %[1]s
metadata: {name: %[2]s, namespace: a}
spec:
  selector: {matchLabels: {app: %[2]s}}
  template: {metadata: {labels: {app: %[2]s}}, spec: {containers: [{name: c, image: i}]}}
---
`
	const job = `
apiVersion: batch/v1
kind: %s
metadata: {name: %s, namespace: a}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}
---
`
	for kind, workload := range map[string]string{
		"Deployment": server, "ReplicaSet": server, "StatefulSet": server, "DaemonSet": server, "Job": job,
	} {
		t.Run(kind, func(t *testing.T) {
			s := newStore(t, fmt.Sprintf(workload, kind, "first")+fmt.Sprintf(workload, kind, "second"))
			s.settleWithout("first")
			if len(s.keys("Pod/a/first")) > 0 || len(s.keys("Pod/a/second")) == 0 {
				t.Errorf("the Pods are %q, want only those of the second workload", s.keys("Pod/"))
			}
		})
	}
}

func TestAPostponedDeletionHoldsUpNoOtherGarbage(t *testing.T) {
	const gone = "{apiVersion: v1, kind: Secret, name: gone, uid: x}"
	s := newStore(t, owned("first", "a", gone)+owned("second", "a", gone))
	s.settleWithout("first")
	if got, want := fmt.Sprint(s.keys("ConfigMap/")), "[ConfigMap/a/first]"; got != want {
		t.Errorf("remaining ConfigMaps: got %s, want %s", got, want)
	}
}

func TestAReplicaSetDoesNotReplaceAPodThatItWaitsToAdopt(t *testing.T) {
	s := newStore(t, `
apiVersion: v1
kind: Pod
metadata: {name: orphan, namespace: a, labels: {app: web}}
spec: {containers: [{name: c, image: i}]}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web, namespace: a}
spec:
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: i}]}}`)
	s.settleWithout("orphan")
	if got, want := fmt.Sprint(s.keys("Pod/")), "[Pod/a/orphan]"; got != want {
		t.Errorf("the Pods are %s, want %s", got, want)
	}
}

func TestAPostponedRequestHoldsUpNoOtherDependentOfAnOrphaningOwner(t *testing.T) {
	s := newStore(t, "{apiVersion: v1, kind: Secret, metadata: {name: owner, namespace: a}}")
	owner := fmt.Sprintf("{apiVersion: v1, kind: Secret, name: owner, uid: %s}", text(s.objects["Secret/a/owner"], "metadata", "uid"))
	s.apply(owned("first", "a", owner) + owned("second", "a", owner))
	s.remove("Secret/a/owner", "Orphan")
	s.settleWithout("first")
	if got := list(s.objects["ConfigMap/a/second"], "metadata", "ownerReferences"); len(got) > 0 || s.objects["Secret/a/owner"] == nil {
		t.Errorf("got the second dependent's owners %v and the Secrets %q, want no owners and a waiting Secret", got, s.keys("Secret/"))
	}
}

func TestAPodThatMustStayHoldsUpNoOtherPodOfItsWorkload(t *testing.T) {
	for kind, change := range map[string]string{"ReplicaSet": "replicas: 0", "Job": "suspend: true"} {
		spec := "replicas: 3, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}"
		version := "apps/v1"
		if kind == "Job" {
			version, spec = "batch/v1", "parallelism: 3, template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}"
		}
		const workload = "{apiVersion: %s, kind: %s, metadata: {name: w, namespace: a}, spec: {%s}}"
		for kept := range 3 {
			s := newStore(t, fmt.Sprintf(workload, version, kind, spec))
			s.options.KeepsRunning = IsPod
			s.settleWithout("none")
			pod := s.keys("Pod/")[kept]
			s.apply(fmt.Sprintf(workload, version, kind, change))
			s.settleWithout(strings.TrimPrefix(pod, "Pod/a/"))
			if got := s.keys("Pod/"); len(got) != 1 || got[0] != pod {
				t.Errorf("the Pods of the %s are %q, want only %s", kind, got, pod)
			}
		}
	}
}

func TestAJobThatMustStayDelaysNoTickOfItsCronJob(t *testing.T) {
	s := newStore(t, `
apiVersion: batch/v1
kind: CronJob
metadata: {name: c, namespace: a}
spec:
  schedule: "* * * * *"
  successfulJobsHistoryLimit: 0
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}}`)
	for range 3 {
		s.options.Now = s.options.Now.Add(time.Minute)
		s.settleUnless(func(act *Act) bool { return act.Verb == "delete" })
	}
	if got := s.keys("Job/"); len(got) != 3 {
		t.Errorf("the Jobs are %q, want one for each of 3 ticks", got)
	}
}
