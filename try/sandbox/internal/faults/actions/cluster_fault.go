package actions

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// clusterFault is the base of the actions in which the cluster fails, and not the controller. It records the
// protocol.Impact.
type clusterFault struct {
	base
	whySkipped  string
	recoveredAt time.Time // see awaitBackOffs
}

// longestBackOff is the limit of the work queues of client-go and controller-runtime.
const longestBackOff = 1000 * time.Second

func (a *clusterFault) hasFired() bool      { return a.impact != nil && a.whySkipped == "" }
func (a *clusterFault) endsRun() bool       { return a.whySkipped != "" }
func (a *clusterFault) deadline() time.Time { return a.recoveredAt }

// A run has one Impact, and the built-in controllers have one set of failures.
func (a *clusterFault) whyImpossible(*proxy.Write) string {
	if slices.ContainsFunc(a.injector.active, failsCluster) {
		return "an earlier fault had hit the cluster"
	}
	return ""
}

func (a *clusterFault) isClusterFault() {}

func failsCluster(a action) bool {
	_, isClusterFault := a.(interface{ isClusterFault() })
	return isClusterFault
}

func (a *clusterFault) obstacle() string {
	if a.awaitsOneOffPod() {
		return fmt.Sprintf("Pod %s did not run", a.fault.Pod)
	}
	return a.whySkipped
}

// skip says what was observed to make the fault impossible. The oracles then do not judge the run.
func (a *clusterFault) skip(format string, values ...any) {
	a.whySkipped = fmt.Sprintf(format, values...)
}

// hit notes that the fault has begun, and adds Pods to its impact.
func (a *clusterFault) hit(pods ...*unstructured.Unstructured) {
	if a.impact == nil {
		a.impact = &protocol.Impact{Writes: a.Journal.Count()}
	}
	for _, pod := range pods {
		if !a.hasHit(pod) {
			a.impact.PodUids = append(a.impact.PodUids, string(pod.GetUID()))
		}
	}
}

func (a *clusterFault) hasHit(pod *unstructured.Unstructured) bool {
	return slices.Contains(a.impact.GetPodUids(), string(pod.GetUID()))
}

// lose is hit for running Pods that are about to lose their memory and their temporary volumes.
func (a *clusterFault) lose(pods ...*unstructured.Unstructured) {
	a.hit(pods...)
	hasSurvivor := map[string]bool{} // by group
	for _, running := range a.RunningPods() {
		if holdsNoData := len(a.Kubelet.Images) > 0 && len(running.Containers) == 0; holdsNoData {
			continue
		}
		hasSurvivor[running.Group] = hasSurvivor[running.Group] || !a.hasHit(a.podNamed(running.Name))
	}
	losesGroup := slices.Contains(slices.Collect(maps.Values(hasSurvivor)), false)
	mountsClaim := func(pod *unstructured.Unstructured) bool { return len(controllers.ClaimsOf(pod)) > 0 }
	a.impact.LosesAllCopies = losesGroup && !slices.ContainsFunc(pods, mountsClaim)
}

// allTargets returns all running Pods but those that the user has created. Without any, it skips the fault.
func (a *clusterFault) allTargets() (pods []*unstructured.Unstructured) {
	for _, running := range a.RunningPods() {
		if !running.IsGiven {
			pods = append(pods, a.podNamed(running.Name))
		}
	}
	if len(pods) == 0 {
		a.skip("no Pod was running")
	}
	return pods
}

// loseAll calls lose for allTargets, and returns them.
func (a *clusterFault) loseAll() []*unstructured.Unstructured {
	pods := a.allTargets()
	a.lose(pods...)
	return pods
}

// noteEnd precedes the end of a fault that keeps Pods unready.
func (a *clusterFault) noteEnd() { a.impact.WritesAtEnd = a.Journal.Count() }

// awaitBackOffs follows the end of a fault that has lasted since began. A back-off that doubles has then grown to
// at most the length of the fault, which may be longer than the horizon.
func (a *clusterFault) awaitBackOffs(began time.Time) {
	now := a.World.Now()
	a.recoveredAt = now.Add(min(now.Sub(began), longestBackOff))
	a.Disturb()
	a.ResetTimeout()
}

// perform makes the fault's request, or skips the fault if the API server refuses that request.
func (a *clusterFault) perform(act *controllers.Act) {
	act.Actor = OtherActor
	if refusal := a.BuiltIn.Inject(act); refusal != "" {
		a.skip("the API server refused it: %s", refusal)
	}
}

// pods returns all Pods but those of the controller itself.
func (a *clusterFault) pods() []*unstructured.Unstructured {
	return slices.DeleteFunc(a.Objects(), func(o *unstructured.Unstructured) bool { return !controllers.IsPod(o) || a.Kubelet.IsOwn(o) })
}

// isSpared reports whether a Pod is the controller's own, or one that the user has created.
func (a *clusterFault) isSpared(pod *unstructured.Unstructured) bool {
	return a.Kubelet.IsOwn(pod) || a.IsGiven(pod)
}

func nameOf(o *unstructured.Unstructured) string { return o.GetNamespace() + "/" + o.GetName() }

// podNamed takes NAMESPACE/NAME, and returns nil if there is no such Pod.
func (a *clusterFault) podNamed(name string) *unstructured.Unstructured {
	for _, pod := range a.pods() {
		if nameOf(pod) == name {
			return pod
		}
	}
	return nil
}

// matches reports whether Fault.pod names a Pod. A name has only the start of a long generateName.
func (a *clusterFault) matches(pod *unstructured.Unstructured) bool {
	return proxy.MatchesPattern(a.fault.Pod, nameOf(pod)) ||
		proxy.MatchesPattern(a.fault.Pod, pod.GetNamespace()+"/"+cmp.Or(pod.GetGenerateName(), pod.GetName()))
}

// target returns the Pod that Fault.pod and Fault.pod_index name. Without that Pod, it skips the fault and returns nil.
func (a *clusterFault) target() (*protocol.RunningPod, *unstructured.Unstructured) {
	matches := slices.DeleteFunc(a.RunningPods(), func(pod *protocol.RunningPod) bool { return !a.matches(a.podNamed(pod.Name)) })
	if int(a.fault.PodIndex) >= len(matches) || a.IsOver() {
		a.skip("Pod %s was not running", a.fault.Pod)
		return nil, nil
	}
	running := matches[a.fault.PodIndex]
	return running, a.podNamed(running.Name)
}

// awaitsOneOffPod reports whether the fault precedes the step that starts Fault.pod, and has yet to hit that Pod.
func (a *clusterFault) awaitsOneOffPod() bool {
	return a.fault.Trigger.GetMoment() == protocol.Trigger_BEFORE_STEP && a.fault.Pod != "" && a.impact == nil && a.whySkipped == ""
}

// oneOffTarget returns the awaited Pod once it runs and its Job has reported that. Otherwise it returns nil. With
// Fault.container, the Pod may be of any kind, and that init container must run.
func (a *clusterFault) oneOffTarget() *unstructured.Unstructured {
	if !a.awaitsOneOffPod() || a.BuiltIn.IsPending() {
		return nil
	}
	runs := func(pod *unstructured.Unstructured) bool {
		if a.fault.Container != "" {
			return controllers.RunsInitContainer(pod, a.fault.Container)
		}
		return controllers.IsRunning(pod) && controllers.HasInitialized(pod) && !controllers.RunsForever(pod)
	}
	for _, pod := range a.pods() {
		if a.matches(pod) && runs(pod) {
			return pod
		}
	}
	return nil
}
