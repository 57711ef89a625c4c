package deployment

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/run/manifest"
)

// Operators read their own Pod and Deployment, for example to make them the owner of a lock. These
// objects exist, but are hidden, so that no fault, invariant or built-in controller concerns them.

// replicasMax is the most replicas that a run has.
const replicasMax = 2

// ownDeployment is a Deployment or StatefulSet of the bundle for which a process runs.
type ownDeployment struct {
	*manifest.Manifest
	uid  types.UID // empty unless it was created
	pods []*unstructured.Unstructured
}

// ownDeploymentFor returns the same value for all processes of a Deployment.
func (p *Pods) ownDeploymentFor(m *manifest.Manifest) *ownDeployment {
	for _, c := range p.containers {
		if c.deployment != nil && c.deployment.Manifest == m {
			return c.deployment
		}
	}
	return &ownDeployment{Manifest: m}
}

// Create creates the Deployments that have a process. It must precede the webhooks, which their Pods would
// otherwise need. create returns the UID of the new object, or "" if it was rejected.
func (p *Pods) Create(create func(*manifest.Manifest) (types.UID, error)) (err error) {
	for _, c := range p.containers {
		d := c.deployment
		if d == nil || d.uid != "" {
			continue
		}
		unstructured.SetNestedField(d.Object.Object, int64(replicasMax), "spec", "replicas")
		if d.uid, err = create(d.Manifest); err != nil {
			return err
		}
	}
	return nil
}

// Adopt finds the Pods of the created Deployments among objects. It returns the objects to hide: the
// Deployments and all that they own.
func (p *Pods) Adopt(objects []*unstructured.Unstructured) (own []*unstructured.Unstructured) {
	for _, c := range p.containers {
		d := c.deployment
		if d == nil || d.uid == "" {
			continue
		}
		family := WithDependents(objects, d.uid)
		own = append(own, family...)
		d.pods = slices.DeleteFunc(family, func(o *unstructured.Unstructured) bool { return o.GetKind() != "Pod" })
	}
	return own
}

// Owns reports whether a Pod belongs to one of the created Deployments, and Adopt has yet to hide it.
func (p *Pods) Owns(pod *unstructured.Unstructured, objects func() []*unstructured.Unstructured) bool {
	return slices.ContainsFunc(p.containers, func(c *container) bool {
		d := c.deployment
		return d != nil && d.uid != "" && d.pods == nil && slices.Contains(WithDependents(objects(), d.uid), pod)
	})
}

// ArePending reports whether one of the created Deployments has a Pod among objects that does not run.
func (p *Pods) ArePending(objects []*unstructured.Unstructured) bool {
	return slices.ContainsFunc(objects, func(o *unstructured.Unstructured) bool {
		phase, _, _ := unstructured.NestedString(o.Object, "status", "phase")
		return o.GetKind() == "Pod" && phase != "Running" && p.Owns(o, func() []*unstructured.Unstructured { return objects })
	})
}

// Adopted returns the Pods of the first replica, or with allReplicas those of each.
func (p *Pods) Adopted(allReplicas bool) (pods []*unstructured.Unstructured) {
	for _, d := range p.deployments() {
		for replica, pod := range d.pods {
			if replica == 0 || allReplicas {
				pods = append(pods, pod)
			}
		}
	}
	return pods
}

// First returns the Pod of the first process's first replica, or nil.
func (p *Pods) First() *unstructured.Unstructured {
	if d := p.containers[0].deployment; d != nil && len(d.pods) > 0 {
		return d.pods[0]
	}
	return nil
}

// Names returns the name of the first process's Pod for each replica. That process must have a Deployment.
func (p *Pods) Names(replacements uint32) (names []string) {
	for replica := range replicasMax {
		names = append(names, p.containers[0].deployment.pod(replica, replacements).name)
	}
	return names
}

// firstPod returns the identity of a replica's first Pod, or a stand-in if that could not be created.
func (d *ownDeployment) firstPod(replica int) identity {
	if replica < len(d.pods) {
		return identity{d.pods[replica].GetName(), d.pods[replica].GetUID()}
	}
	name := fmt.Sprint(d.Object.GetName(), "-", replica)
	return identity{name, types.UID("uid-of-" + name)}
}

// WithDependents returns an object and those that it owns, directly or not.
func WithDependents(objects []*unstructured.Unstructured, uid types.UID) (family []*unstructured.Unstructured) {
	isParent := func(owner metav1.OwnerReference) bool { return owner.UID == uid }
	for _, o := range objects {
		if o.GetUID() == uid {
			family = append(family, o)
		} else if slices.ContainsFunc(o.GetOwnerReferences(), isParent) {
			family = append(family, WithDependents(objects, o.GetUID())...)
		}
	}
	return family
}
