package controllers

import (
	"fmt"
	"slices"
	"strings"
)

// controller is a component that can be turned off.
type controller struct {
	name  string
	alias string // kube-controller-manager's older name; empty for other components
	actor string // Act.Actor
}

// The names are those of kube-controller-manager's --controllers flag, where it has one.
var (
	garbageCollector      = controller{"garbage-collector-controller", "garbagecollector", "garbage collector"}
	namespaceController   = controller{"namespace-controller", "namespace", "namespace controller"}
	accountController     = controller{"serviceaccount-controller", "serviceaccount", "service account controller"}
	tokenController       = controller{"serviceaccount-token-controller", "serviceaccount-token", "token controller"}
	certificatePublisher  = controller{"root-ca-certificate-publisher-controller", "root-ca-cert-publisher", "root certificate publisher"}
	deploymentController  = controller{"deployment-controller", "deployment", "deployment controller"}
	replicaSetController  = controller{"replicaset-controller", "replicaset", "replicaset controller"}
	statefulSetController = controller{"statefulset-controller", "statefulset", "statefulset controller"}
	daemonSetController   = controller{"daemonset-controller", "daemonset", "daemonset controller"}
	cronJobController     = controller{"cronjob-controller", "cronjob", "cronjob controller"}
	jobController         = controller{"job-controller", "job", "job controller"}
	ttlController         = controller{"ttl-after-finished-controller", "ttl-after-finished", "TTL controller"}
	nodeController        = controller{"node-lifecycle-controller", "nodelifecycle", "node lifecycle controller"}
	ephemeralController   = controller{"ephemeral-volume-controller", "ephemeral-volume", "ephemeral volume controller"}
	volumeBinder          = controller{"persistentvolume-binder-controller", "persistentvolume-binder", "volume controller"}
	claimProtector        = controller{"persistentvolumeclaim-protection-controller", "pvc-protection", "claim protection controller"}
	volumeProtector       = controller{"persistentvolume-protection-controller", "pv-protection", "volume protection controller"}
	sliceController       = controller{"endpointslice-controller", "endpointslice", "endpointslice controller"}
	endpointsController   = controller{"endpoints-controller", "endpoint", "endpoints controller"}
	disruptionController  = controller{"disruption-controller", "disruption", "disruption controller"}

	loadBalancer = controller{name: "service-lb-controller", actor: "service controller"}
	provisioner  = controller{name: "volume-provisioner", actor: "volume provisioner"}
	scheduler    = controller{name: "scheduler", actor: "scheduler"}
	kubelet      = controller{name: "kubelet", actor: "kubelet"}
	cleanupTool  = controller{actor: "cleanup tool"}
)

// Manager is the name for all controllers that kube-controller-manager contains.
const Manager = "kube-controller-manager"

// rules apply in this order. Workload controllers precede the kubelet, so a terminating Pod is
// replaced before it disappears, as in a real cluster. Status updates come last, to save writes.
var rules = []struct {
	controller
	next func(*state) *Act
}{
	{garbageCollector, collectGarbage},
	{namespaceController, forEach(namespaceKind, emptyNamespace)},
	{accountController, forEach(namespaceKind, createServiceAccount)},
	{tokenController, forEach(secretKind, issueToken)},
	{tokenController, forEach(serviceAccountKind, attachToken)},
	{certificatePublisher, forEach(namespaceKind, publishRootCertificate)},
	{deploymentController, claimChildren(deploymentKind, replicaSetKind)},
	{deploymentController, forEach(deploymentKind, rollOut)},
	{replicaSetController, claimChildren(replicaSetKind, podKind)},
	{replicaSetController, forEach(replicaSetKind, runReplicaSet)},
	{statefulSetController, claimChildren(statefulSetKind, podKind, revisionKind)},
	{statefulSetController, forEach(statefulSetKind, runStatefulSet)},
	{daemonSetController, claimChildren(daemonSetKind, podKind, revisionKind)},
	{daemonSetController, forEach(daemonSetKind, runDaemonSet)},
	{cronJobController, forEach(cronJobKind, runCronJob)},
	{jobController, claimChildren(jobKind, podKind)},
	{jobController, forEach(podKind, releaseOrphan)},
	{jobController, forEach(jobKind, runJob)},
	{cleanupTool, forEach(jobKind, pruneJob)},
	{ttlController, forEach(jobKind, expire)},
	{kubelet, registerNode},
	{nodeController, forEach(nodeKind, untaint)},
	{nodeController, giveUpNode},
	{nodeController, readmitNode},
	{provisioner, createStorageClass},
	{ephemeralController, forEach(podKind, createEphemeralClaim)},
	{volumeBinder, forEach(claimKind, bind)},
	{provisioner, forEach(claimKind, provision)},
	{claimProtector, forEach(claimKind, unprotectClaim)},
	{provisioner, forEach(volumeKind, deleteVolume)},
	{volumeProtector, forEach(volumeKind, unprotectVolume)},
	{volumeBinder, forEach(volumeKind, releaseVolume)},
	{scheduler, forEach(podKind, schedulePod)},
	{kubelet, forEach(podKind, runPod)},
	{loadBalancer, forEach(serviceKind, balanceLoad)},
	{sliceController, forEach(serviceKind, sliceEndpoints)},
	{endpointsController, forEach(serviceKind, listEndpoints)},
	{endpointsController, forEach(endpointsKind, removeEndpoints)},
	{replicaSetController, forEach(replicaSetKind, countReplicaSet)},
	{statefulSetController, forEach(statefulSetKind, countStatefulSet)},
	{daemonSetController, forEach(daemonSetKind, countDaemonSet)},
	{deploymentController, forEach(deploymentKind, countDeployment)},
	{jobController, forEach(jobKind, countJob)},
	{disruptionController, forEach(budgetKind, countBudget)},
}

// Select resolves names, aliases and Manager to a set of names for Options.Disabled. The error for
// an unknown name lists the valid ones.
func Select(names ...string) (map[string]bool, error) {
	selected := map[string]bool{}
	for _, name := range names {
		isKnown := false
		for _, r := range rules {
			isSelectedAsManager := name == Manager && r.alias != ""
			if name != "" && (name == r.name || name == r.alias || isSelectedAsManager) {
				selected[r.name] = true
				isKnown = true
			}
		}
		if !isKnown {
			return nil, fmt.Errorf("unknown controller %q; expected one of %s", name, strings.Join(validNames(), ", "))
		}
	}
	return selected, nil
}

// SelectOthers is like Select, but returns the controllers that are not named.
func SelectOthers(names ...string) (map[string]bool, error) {
	selected, err := Select(names...)
	others := map[string]bool{}
	for _, r := range rules {
		others[r.name] = !selected[r.name]
	}
	return others, err
}

func validNames() []string {
	names := []string{Manager}
	for _, r := range rules {
		if r.name != "" {
			names = append(names, r.name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
