package sandbox

import (
	"fmt"
	"net/http"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/manifest"
	"stopgap.dev/sandbox/internal/protocol"
)

// Operators read their own Pod and Deployment, for example to make them the owner of a lock. These
// objects exist, but are hidden, so that no fault, invariant or built-in controller concerns them.

// ownReplicas is the most processes that a run has.
const ownReplicas = 2

// ownDeployment is a Deployment or StatefulSet of the bundle for which a process runs.
type ownDeployment struct {
	*manifest.Manifest
	uid  types.UID
	pods []*unstructured.Unstructured
}

// createOwnDeployments must precede the webhooks, which the Pods would otherwise need.
func (s *sandbox) createOwnDeployments() error {
	for _, d := range s.pods.deployments {
		if d == nil || d.uid != "" {
			continue
		}
		unstructured.SetNestedField(d.Object.Object, int64(ownReplicas), "spec", "replicas")
		requests, err := s.planObject(d.Manifest)
		if err != nil {
			return err
		}
		code, response, err := s.send(requests[0])
		if err != nil {
			return err
		}
		if created := (&unstructured.Unstructured{}); code < http.StatusBadRequest && created.UnmarshalJSON(response) == nil {
			d.uid = created.GetUID()
		} else {
			s.input.SkipRejected(d.Manifest, apiserver.ErrorMessage(response))
		}
	}
	return nil
}

// hideOwnPods hides the Deployments and all that they own.
func (s *sandbox) hideOwnPods(state *protocol.Snapshot) error {
	var own []*unstructured.Unstructured
	for _, d := range s.pods.deployments {
		if d != nil && d.uid != "" {
			family := withDependents(s.snapshots.Objects(), d.uid)
			own = append(own, family...)
			d.pods = slices.DeleteFunc(family, func(o *unstructured.Unstructured) bool { return o.GetKind() != "Pod" })
		}
	}
	if len(own) == 0 {
		return nil
	}
	if err := s.snapshots.Hide(func(o *unstructured.Unstructured) bool { return slices.Contains(own, o) }); err != nil {
		return err
	}
	if err := s.nameHosts(); err != nil {
		return err
	}
	return s.converge(state) // for the Endpoints
}

// nameHosts gives each replica its Pod's name as the host name, which may be its identity as a leader.
func (s *sandbox) nameHosts() error {
	if s.router == nil {
		return nil
	}
	if err := s.openNetwork(); err != nil {
		return err
	}
	for replica := range ownReplicas {
		if name, _ := s.pods.deployments[0].pod(replica); s.networkOf(replica).SetHostname(name) == nil {
			s.router.Hostnames = append(s.router.Hostnames, name)
		}
	}
	return nil
}

// pod returns the identity of a replica's Pod, or a stand-in if that could not be created.
func (d *ownDeployment) pod(replica int) (string, types.UID) {
	if replica < len(d.pods) {
		return d.pods[replica].GetName(), d.pods[replica].GetUID()
	}
	name := fmt.Sprint(d.Object.GetName(), "-", replica)
	return name, types.UID("uid-of-" + name)
}

// withDependents returns an object and those that it owns, directly or not.
func withDependents(objects []*unstructured.Unstructured, uid types.UID) (family []*unstructured.Unstructured) {
	for _, o := range objects {
		if o.GetUID() == uid {
			family = append(family, o)
		} else if slices.ContainsFunc(o.GetOwnerReferences(), func(owner metav1.OwnerReference) bool { return owner.UID == uid }) {
			family = append(family, withDependents(objects, o.GetUID())...)
		}
	}
	return family
}
