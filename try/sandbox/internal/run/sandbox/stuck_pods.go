package sandbox

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/observe/health"
	"stopgap.dev/sandbox/internal/protocol"
)

// These methods name the Pods that keep a run from doing its work. See docs/try/requirements.md#stuck-pods.

// observePod follows each write to an object, which is nil after its removal.
func (r *run) observePod(o *unstructured.Unstructured) {
	if s := r.sandbox; o != nil && controllers.IsPod(o) && r.isReference() {
		r.stuck.Observe(o, s.snapshots.Objects(), s.kubelet.Log)
	}
}

// stuckPods returns the value of Observations.stuck_pods.
func (r *run) stuckPods() []*protocol.StuckPod {
	if !r.isReference() {
		return nil
	}
	return append(r.ownStuckPods(), r.stuck.Sorted()...)
}

// ownStuckPods returns the controller's Pod whose container has exited, and those that a kubelet would not start. The
// sandbox starts the processes all the same, but without those files, and their Services have no endpoint.
func (r *run) ownStuckPods() (all []*protocol.StuckPod) {
	s := r.sandbox
	objects := slices.Concat(s.snapshots.Objects(), s.snapshots.Hidden())
	isListed := map[types.UID]bool{} // by owner, since each replica has a Pod
	for _, pod := range s.snapshots.Hidden() {
		if !controllers.IsPod(pod) {
			continue
		}
		owner := pod.GetUID()
		if owners := pod.GetOwnerReferences(); len(owners) > 0 {
			owner = owners[0].UID
		}
		if reason := controllers.WhyPending(s.withOptionalCertificates(pod), objects); reason != "" && !isListed[owner] {
			isListed[owner] = true
			all = append(all, health.CannotStart(pod.GetNamespace(), pod.GetName(), reason))
		}
	}
	if replica := r.latest[0]; replica != nil {
		if failure := replica.Failure(); failure != nil {
			all = append(all, failure.Describe())
		}
	}
	for _, one := range all {
		one.IsOwn = true
	}
	return all
}

// withOptionalCertificates returns a Pod that does not wait for the volumes into which the sandbox puts a certificate.
func (s *sandbox) withOptionalCertificates(pod *unstructured.Unstructured) *unstructured.Unstructured {
	isOtherKey := func(item any) bool {
		fields, _ := item.(map[string]any)
		return !slices.Contains([]any{core.TLSCertKey, core.TLSPrivateKeyKey, core.ServiceAccountRootCAKey}, fields["key"])
	}
	pod = pod.DeepCopy()
	value, _, _ := unstructured.NestedFieldNoCopy(pod.Object, "spec", "volumes")
	volumes, _ := value.([]any)
	for _, volume := range volumes {
		fields, _ := volume.(map[string]any)
		secret, isSecret := fields["secret"].(map[string]any)
		items, _ := secret["items"].([]any)
		if isSecret && !slices.ContainsFunc(items, isOtherKey) && (len(items) > 0 || len(s.webhooks.Routes) > 0) {
			secret["optional"] = true
		}
	}
	return pod
}

// withOwnStuckPods adds them to an error about the user's input, with which a run ends before it has any observations.
// The error quotes the controller's output already.
func (r *run) withOwnStuckPods(err error) error {
	failure, isFailure := errors.AsType[*protocol.Failure](err)
	if !isFailure {
		return err
	}
	message := err.Error()
	for _, pod := range r.ownStuckPods() {
		message += fmt.Sprintf("\n  the controller's %s %s", pod.Name, pod.Cause)
	}
	return &protocol.Failure{Source: failure.Source, Message: message}
}

// mayUseUnixSocket reports whether PostgreSQL's missing socket may be the reason why it has had no client. A program
// that has failed names the socket's file if so.
func (r *run) mayUseUnixSocket(stuck []*protocol.StuckPod) bool {
	hasOtherCause := len(stuck) > 0 || r.replicas.Restarts() > 0
	return r.isReference() && (!hasOtherCause || bytes.Contains(r.log.text, []byte(".s.PGSQL")))
}
