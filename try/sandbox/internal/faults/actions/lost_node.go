package actions

import (
	"net/netip"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
)

// lostNode cuts off the node of the Pod that Fault.pod and Fault.pod_index name. The node's containers run on. The
// controller's own Pods and the Pods that the user has created are spared. BEFORE_STEP, it waits until a one-off
// Pod of that name runs.
//
// The node returns after Fault.seconds. If that is long enough for its Pods to be evicted, the node stays away
// until nothing changes any more, and that state becomes Impact.idle_view.
type lostNode struct {
	clusterFault
	node   string // "" unless it is lost now
	began  time.Time
	claims []string // those that are attached to the node
}

// defaultToleration is the time for which a Pod stays on an unreachable node.
const defaultToleration = 5 * time.Minute

func (a *lostNode) isLong() bool { return a.duration() > defaultToleration }

func (a *lostNode) inject(*proxy.Write) {
	if a.awaitsOneOffPod() {
		return
	}
	if _, pod := a.target(); pod != nil {
		a.cutOff(nodeOf(pod))
	}
}

func nodeOf(pod *unstructured.Unstructured) string {
	node, _, _ := unstructured.NestedString(pod.Object, "spec", "nodeName")
	return node
}

func (a *lostNode) cutOff(node string) {
	a.node, a.began = node, a.World.Now()
	var pods []*unstructured.Unstructured
	var addresses []netip.Addr
	for _, pod := range a.pods() {
		if nodeOf(pod) != node || !controllers.IsRunning(pod) || a.isSpared(pod) {
			continue
		}
		pods, a.claims = append(pods, pod), append(a.claims, controllers.ClaimsOf(pod)...)
		text, _, _ := unstructured.NestedString(pod.Object, "status", "podIP")
		if address, err := netip.ParseAddr(text); err == nil {
			addresses = append(addresses, address)
		}
	}
	a.lose(pods...) // the controller may replace the Pods even during a short loss
	a.Check(a.Router.Partition(addresses))
	a.Kubelet.SetLostNode(a.node)
	a.Session.IsCutOff = func(name string) bool {
		pod := a.podNamed(name)
		return pod != nil && a.hasHit(pod)
	}
	a.BuiltIn.SetFaults(controllers.Faults{LostNode: a.node, LostAt: a.began, IsSpared: a.isSpared, PodWaits: a.needsAttachedVolume})
}

// needsAttachedVolume reports whether a Pod mounts a volume that the lost node has not released.
func (a *lostNode) needsAttachedVolume(pod *unstructured.Unstructured) bool {
	return slices.ContainsFunc(controllers.ClaimsOf(pod), func(claim string) bool { return slices.Contains(a.claims, claim) })
}

func (a *lostNode) deadline() time.Time {
	if a.node == "" {
		return a.recoveredAt
	}
	return a.began.Add(a.duration())
}

func (a *lostNode) act() bool {
	if pod := a.oneOffTarget(); pod != nil {
		a.cutOff(nodeOf(pod))
		return true
	}
	isDue := a.node != "" && !a.isLong() && !a.World.Now().Before(a.deadline())
	if isDue {
		a.bringBack()
	}
	return isDue
}

func (a *lostNode) beforeConvergence() bool {
	if a.node == "" {
		a.BuiltIn.SetFaults(controllers.Faults{}) // a later step may change the node
		return false
	}
	a.impact.IdleView = a.View()
	a.bringBack()
	return true
}

func (a *lostNode) bringBack() {
	a.noteEnd()
	if err := a.Router.Heal(); err != nil {
		a.skip("the partition could not be ended: %v", err)
	}
	a.Kubelet.SetLostNode("")
	a.Session.IsCutOff = nil
	a.BuiltIn.SetFaults(controllers.Faults{ReturnedNode: a.node})
	a.node = ""
	a.awaitBackOffs(a.began)
}
