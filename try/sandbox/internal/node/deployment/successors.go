package deployment

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
)

// A rollout or a drain replaces the Pods of the first replica. The name and the UID of each successor follow from
// the number of replacements so far, so that every sandbox arrives at the same ones.

// The API server ends a generated name with suffixLength of these characters.
const (
	suffixAlphabet = "bcdfghjklmnpqrstvwxz2456789"
	suffixLength   = 5
)

// identity is the name and the UID of a Pod.
type identity struct {
	name string
	uid  types.UID
}

// pod returns the identity of a replica's Pod. A StatefulSet's Pod keeps its name.
func (d *ownDeployment) pod(replica int, replacements uint32) identity {
	first := d.firstPod(replica)
	if replica > 0 || replacements == 0 {
		return first
	}
	seed := fmt.Append(nil, first.uid, " ", replacements)
	next := identity{name: first.name, uid: types.UID(uuid.NewHash(sha256.New(), uuid.Nil, seed, 4).String())}
	if d.Object.GetKind() == "StatefulSet" {
		return next
	}
	next.name = d.Object.GetName() + "-"
	if len(d.pods) > 0 {
		next.name = first.name[:len(first.name)-suffixLength]
	}
	digest := sha256.Sum256(seed)
	for _, b := range digest[:suffixLength] {
		next.name += string(suffixAlphabet[int(b)%len(suffixAlphabet)])
	}
	return next
}

// deployments returns the Deployments that have a process.
func (p *Pods) deployments() (all []*ownDeployment) {
	for _, c := range p.containers {
		if c.deployment != nil && !slices.Contains(all, c.deployment) {
			all = append(all, c.deployment)
		}
	}
	return all
}

// Successor is a Pod that takes the place of another in its namespace.
type Successor struct {
	Pod      *unstructured.Unstructured
	Replaces string // the other's name
}

// Successors returns the Pods of the replacement with a number, counted from 1. They run already, at the addresses
// of the old ones.
func (p *Pods) Successors(number uint32, now time.Time) (all []Successor) {
	for _, d := range p.deployments() {
		if len(d.pods) == 0 {
			continue
		}
		pod, next := d.pods[0].DeepCopy(), d.pod(0, number)
		pod.SetName(next.name)
		pod.SetUID(next.uid)
		pod.SetResourceVersion("")
		pod.SetCreationTimestamp(metav1.NewTime(now))
		all = append(all, Successor{Pod: pod, Replaces: d.pod(0, number-1).name})
	}
	return all
}

// Aliases returns what turns the name and the UID of each successor into those of the first Pod, or nil if there is
// no successor.
func (p *Pods) Aliases(replacements uint32) *strings.Replacer {
	var pairs []string
	for _, d := range p.deployments() {
		first := d.pod(0, 0)
		for n := range replacements {
			next := d.pod(0, n+1)
			pairs = append(pairs, next.name, first.name, string(next.uid), string(first.uid))
		}
	}
	if pairs == nil {
		return nil
	}
	return strings.NewReplacer(pairs...)
}

// Lineage holds the Pods that the first replica has had.
type Lineage []identity

// Lineage returns the Pods up to a number of replacements.
func (p *Pods) Lineage(replacements uint32) (all Lineage) {
	for _, d := range p.deployments() {
		for n := range replacements + 1 {
			all = append(all, d.pod(0, n))
		}
	}
	return all
}

// IsInName reports whether an object is named after one of the Pods.
func (l Lineage) IsInName(o *unstructured.Unstructured) bool {
	return slices.ContainsFunc(l, func(pod identity) bool { return strings.Contains(o.GetName(), pod.name) })
}

// IsMarker reports whether an object only stands for one of the Pods, so that a successor rightly makes its own.
// Examples are a member's Lease, and the empty ConfigMap with which operator-lib elects a leader for life.
func (l Lineage) IsMarker(o *unstructured.Unstructured) bool {
	isLease := o.GetKind() == "Lease"
	isLock := isLease || o.GetKind() == "ConfigMap" && o.Object["data"] == nil && o.Object["binaryData"] == nil
	isNamed := l.IsInName(o)
	if !isLock && !isNamed {
		return false
	}
	isOwned := slices.ContainsFunc(o.GetOwnerReferences(), func(owner metav1.OwnerReference) bool {
		return slices.ContainsFunc(l, func(pod identity) bool { return pod.uid == owner.UID })
	})
	return isOwned || isLease && isNamed
}
