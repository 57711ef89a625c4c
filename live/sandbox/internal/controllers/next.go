// Package cluster does what a Kubernetes cluster does by itself around a controller: its Pods start and end, its Jobs,
// StatefulSets and Deployments make Pods, claims are bound, Services get endpoints, and what nobody owns is collected.
//
// Next is a pure function from all that is stored to the one thing that would happen next. It has no clock, no memory and
// no randomness, so that equal worlds go on alike, whatever stop led to them.
//
// Beside the kinds themselves and their /status, it needs from the API server: pods/binding, namespaces/finalize, and a Pod
// that stays for its grace period when deleted.
package cluster

import (
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
)

// Act is one request to the API server. Its Body names the uid that it was decided on, and the version if the objects had one: if
// somebody was faster, the server answers with a conflict, nothing is changed, and Next is to be asked anew.
type Act struct {
	Actor       string // for reports: "kubelet", "garbage collector"
	Verb        string // create, update, patch or delete
	Resource    schema.GroupVersionResource
	Kind        string
	Namespace   string // empty for what belongs to no namespace
	Name        string
	Subresource string          // status, binding, finalize or empty
	PatchType   types.PatchType // for patch only
	Body        []byte          // JSON: the object, the patch, or for delete its DeleteOptions
}

// Options are what a cluster's course depends on beside what is stored. With none of them all goes well. The functions must
// not change what they are given.
type Options struct {
	Now time.Time

	// Kinds are the custom kinds that are served, see KindsOf. Without them the garbage collector takes every kind for a served
	// one in a namespace.
	Kinds map[schema.GroupKind]Kind

	// PodEnd says how a Pod ends that is meant to end (restartPolicy Never or OnFailure). It is asked once for each run of its
	// containers, just before the act that tells the end. Nil: it succeeds and says nothing. To keep the log is the caller's part.
	PodEnd func(pod *unstructured.Unstructured) (log string, exitCode int, message string)

	// PodFails makes a Pod fail: one that is meant to end does so with exit code 1, any other crashes again and again.
	PodFails func(pod *unstructured.Unstructured) bool

	// PodLost makes somebody evict a Pod that is ready and meant to stay, as when a node is drained.
	PodLost func(pod *unstructured.Unstructured) bool

	// JobLost makes somebody delete a Job that has not finished.
	JobLost func(job *unstructured.Unstructured) bool

	// RootCertificate is published in each namespace's ConfigMap kube-root-ca.crt.
	RootCertificate string
}

// Next returns the one thing that the cluster does next, or nil when all is at rest. The objects are only read.
func Next(objects []*unstructured.Unstructured, options Options) (*Act, error) {
	w := newWorld(objects, options)
	for _, a := range actors {
		if act := a.next(w); act != nil || w.err != nil {
			if act != nil && act.Actor == "" {
				act.Actor = a.name
			}
			return act, w.err
		}
	}
	return nil, nil
}

// actors are asked in this order. Those who make things come before the kubelet, so that a Pod that is going is replaced
// before it is gone, as in a real cluster. Those who count come last, which saves a write for each Pod on the way.
var actors = []struct {
	name string
	next func(*world) *Act
}{
	{"somebody", loseJob},
	{"somebody", losePod},
	{"garbage collector", collectGarbage},
	{"namespace controller", emptyNamespace},
	{"service account controller", createServiceAccount},
	{"token controller", issueToken},
	{"root certificate publisher", publishRootCertificate},
	{"", adoptOrphans},
	{"deployment controller", rollOut},
	{"replicaset controller", runReplicaSet},
	{"statefulset controller", runStatefulSet},
	{"daemonset controller", runDaemonSet},
	{"job controller", runJob},
	{"kubelet", registerNode},
	{"volume controller", bindClaim},
	{"volume controller", releaseVolume},
	{"scheduler", schedulePod},
	{"kubelet", runPod},
	{"service controller", balanceLoad},
	{"endpointslice controller", sliceEndpoints},
	{"endpoints controller", listEndpoints},
	{"replicaset controller", countReplicaSet},
	{"statefulset controller", countStatefulSet},
	{"daemonset controller", countDaemonSet},
	{"deployment controller", countDeployment},
	{"job controller", countJob},
	{"disruption controller", countBudget},
}
