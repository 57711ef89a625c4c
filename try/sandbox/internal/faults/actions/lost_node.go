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
// controller's own Pods and the Pods that the user has created are spared.
//
// The node returns after Fault.seconds. If that is long enough for its Pods to be evicted, the node stays away
// until nothing changes any more, and that state becomes Impact.view_without_node.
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
	target, _ := a.target()
	if target == nil {
		return
	}
	a.node, a.began = target.Node, a.World.Now()
	var pods []*unstructured.Unstructured
	var addresses []netip.Addr
	for _, running := range a.RunningPods() {
		if running.Node != a.node || running.IsGiven {
			continue
		}
		pod := a.podNamed(running.Name)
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
	a.impact.ViewWithoutNode = a.View()
	a.bringBack()
	return true
}

func (a *lostNode) bringBack() {
	if err := a.Router.Heal(); err != nil {
		a.skip("the partition could not be ended: %v", err)
	}
	a.Kubelet.SetLostNode("")
	a.Session.IsCutOff = nil
	a.BuiltIn.SetFaults(controllers.Faults{ReturnedNode: a.node})
	a.node = ""
	a.awaitBackOffs(a.began)
}
