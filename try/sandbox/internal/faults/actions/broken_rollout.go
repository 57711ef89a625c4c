package actions

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/run/manifest"
	"stopgap.dev/sandbox/internal/run/workload"
)

// brokenRollout makes the requests of the next step, but the Pods of each new revision keep crashing. After
// Fault.seconds, it undoes those requests, whatever the controller is doing.
// The step does not count as applied, and the run ends before it.
//
// With Fault.pod, the first such Pod with Fault.image stays Pending instead, and so does each later Pod with that image.
type brokenRollout struct {
	clusterFault
	began        time.Time
	isBroken     map[string]bool     // by revision
	rollback     []*workload.Request // in the order of the step's requests
	isRolledBack bool
}

func (a *brokenRollout) inject(*proxy.Write) {
	a.hit()
	a.began, a.isBroken = a.World.Now(), map[string]bool{}
	for _, pod := range a.pods() {
		a.isBroken[controllers.RevisionOfPod(pod)] = false
	}
	if a.fault.Pod == "" {
		a.BuiltIn.SetFaults(controllers.Faults{PodFails: a.fails})
	} else {
		a.BuiltIn.SetFaults(controllers.Faults{PodWaits: a.waits})
	}
	for _, q := range a.Steps.NextRequests() {
		if refusal := a.send(q, true); refusal != "" {
			a.skip("the API server refused the step: %s", refusal)
			return
		}
		for _, change := range a.Journal.Versions() {
			if change.After == nil {
				a.skip("the step deleted an object")
			} else if undo, err := workload.Undo(a.Kinds, change); a.Check(err) && undo != nil {
				a.rollback = append(a.rollback, undo)
			}
		}
	}
}

// fails decides about a revision when its first Pod starts. A broken revision stays broken after the rollback.
func (a *brokenRollout) fails(pod *unstructured.Unstructured) bool {
	if !controllers.RunsForever(pod) || a.isSpared(pod) {
		return false
	}
	revision := controllers.RevisionOfPod(pod)
	if _, isKnown := a.isBroken[revision]; !isKnown {
		a.isBroken[revision] = !a.isRolledBack
	}
	if a.isBroken[revision] {
		a.hit(pod)
	}
	return a.isBroken[revision]
}

func (a *brokenRollout) waits(pod *unstructured.Unstructured) bool {
	hasBegun := len(a.impact.PodUids) > 0 || a.matches(pod)
	isBroken := hasBegun && slices.Contains(manifest.ImagesOf(pod), a.fault.Image)
	if isBroken {
		a.hit(pod)
	}
	return isBroken
}

func (a *brokenRollout) beforeConvergence() bool {
	if !a.isRolledBack && a.whySkipped == "" {
		a.skip("the step started no Pod of a new revision")
	}
	return false
}

func (a *brokenRollout) rollBack() {
	a.noteEnd()
	a.isRolledBack = true
	for _, q := range slices.Backward(a.rollback) {
		if refusal := a.send(q, true); refusal != "" {
			a.skip("the API server refused the rollback: %s", refusal)
			return
		}
	}
	a.awaitBackOffs(a.began)
}

func (a *brokenRollout) act() bool {
	if a.whySkipped != "" {
		return false
	}
	if a.isRolledBack {
		return a.forceRollback()
	}
	isDue := len(a.impact.PodUids) > 0 && !a.World.Now().Before(a.deadline())
	if isDue {
		a.rollBack()
	}
	return isDue
}

// forceRollback deletes a broken Pod for which its StatefulSet would wait forever, as Kubernetes tells its users to.
func (a *brokenRollout) forceRollback() bool {
	for _, pod := range a.pods() {
		if !a.hasHit(pod) || !controllers.AwaitsForcedRollback(pod, a.Objects()) {
			continue
		}
		if refusal := a.send(workload.Deletion(a.Kinds, pod), false); refusal != "" {
			a.skip("the API server refused the deletion of the broken Pod: %s", refusal)
		}
		return true
	}
	return false
}

func (a *brokenRollout) deadline() time.Time {
	if a.isRolledBack || a.whySkipped != "" {
		return a.recoveredAt
	}
	return a.began.Add(a.duration())
}

func (a *brokenRollout) endsRun() bool { return true }
