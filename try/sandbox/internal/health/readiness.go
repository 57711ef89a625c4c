package health

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// Readiness follows the conditions of custom resources through one run, and remembers deleted ones.
type Readiness struct {
	resources   map[types.UID]*resource
	terminating []*protocol.Problem
}

type resource struct {
	name, title string
	conditions  []condition
	unready     *condition // nil if the resource is ready, or need not be
	cause       string     // see protocol.Problem
	status      []byte     // in JSON; nil if a condition states its readiness, or its owner does
	deleted     bool
}

type condition struct{ kind, status, reason, message string }

func (c condition) String() string {
	if why := strings.Trim(c.reason+": "+c.message, ": "); why != "" {
		return fmt.Sprintf("%s=%s (%s)", c.kind, c.status, why)
	}
	return c.kind + "=" + c.status
}

// NewReadiness returns the tracker for a run.
func NewReadiness() *Readiness { return &Readiness{resources: map[types.UID]*resource{}} }

func (r *resource) problem(format string, values ...any) *protocol.Problem {
	return &protocol.Problem{Kind: protocol.Problem_UNREADY, Subject: r.title, Text: oneLine(fmt.Sprintf(format, values...)), Cause: oneLine(r.cause)}
}

// Observe records the objects at an idle point, and reports whether any of them is unready. If the
// last workload step was a deletion, a resource that was ready before it need not stay so. obstacle
// returns why a built-in object is stuck, or "".
func (r *Readiness) Observe(objects []*unstructured.Unstructured, afterDeletion bool, obstacle func(types.UID) string) (anyUnready bool) {
	for _, known := range r.resources {
		known.deleted = true
	}
	r.terminating = nil
	hasReady := map[types.UID]bool{}
	for _, o := range objects {
		hasReady[o.GetUID()] = slices.ContainsFunc(conditionsOf(o), func(c condition) bool { return c.kind == "Ready" })
	}
	for _, o := range objects {
		now := &resource{name: invariant.NameOf(o), title: o.GetKind() + " " + path.Join(o.GetNamespace(), o.GetName()), conditions: conditionsOf(o)}
		if scheme.Scheme.IsGroupRegistered(o.GroupVersionKind().Group) {
			continue
		}
		if o.GetDeletionTimestamp() != nil {
			anyUnready = true
			r.terminating = append(r.terminating, now.problem("%s is still terminating, with finalizers %v", now.name, o.GetFinalizers()))
			continue
		}
		before := r.resources[o.GetUID()]
		isPart := slices.ContainsFunc(o.GetOwnerReferences(), func(owner metav1.OwnerReference) bool { return hasReady[owner.UID] })
		wasReady := afterDeletion && before != nil && before.unready == nil
		if !isPart && !wasReady {
			now.unready = unreadyIn(now.conditions)
		}
		if !isPart && !slices.ContainsFunc(now.conditions, func(c condition) bool { return slices.Contains(readyTypes, c.kind) }) {
			status, _, _ := unstructured.NestedMap(o.Object, "status")
			delete(status, "conditions")
			now.status, _ = json.Marshal(status)
		}
		if now.unready != nil {
			now.cause = stuckDependent(o, objects, obstacle, map[types.UID]bool{})
		}
		r.resources[o.GetUID()] = now
		anyUnready = anyUnready || now.unready != nil
	}
	return anyUnready
}

// stuckDependent follows owner references down to an object that is stuck, and returns a clause such as
// "owns Job/a/b, which owns Pod/a/b-c, which cannot start: ...", or "".
func stuckDependent(owner *unstructured.Unstructured, objects []*unstructured.Unstructured, obstacle func(types.UID) string, seen map[types.UID]bool) string {
	seen[owner.GetUID()] = true
	for _, o := range objects {
		if seen[o.GetUID()] || !slices.ContainsFunc(o.GetOwnerReferences(), func(one metav1.OwnerReference) bool { return one.UID == owner.GetUID() }) {
			continue
		}
		reason := cmp.Or(stuckDependent(o, objects, obstacle, seen), obstacle(o.GetUID()))
		if c := unreadyIn(conditionsOf(o)); reason == "" && c != nil {
			reason = "has " + c.String()
		}
		if reason != "" {
			return "owns " + invariant.NameOf(o) + ", which " + reason
		}
	}
	return ""
}

// conditionsOf returns an object's conditions or, if it has none, its phase.
func conditionsOf(o *unstructured.Unstructured) (all []condition) {
	field, _, _ := unstructured.NestedFieldNoCopy(o.Object, "status", "conditions")
	items, _ := field.([]any)
	for _, item := range items {
		fields, _ := item.(map[string]any)
		text := func(name string) string {
			if fields[name] == nil {
				return ""
			}
			return fmt.Sprint(fields[name])
		}
		c := condition{text("type"), text("status"), text("reason"), text("message")}
		if seen, _ := strconv.ParseInt(text("observedGeneration"), 10, 64); 0 < seen && seen < o.GetGeneration() && slices.Contains(readyTypes, c.kind) {
			c.status += fmt.Sprintf(" for generation %d of %d", seen, o.GetGeneration()) // and so not true
		}
		if c.kind != "" {
			all = append(all, c)
		}
	}
	if phase, _, _ := unstructured.NestedString(o.Object, "status", "phase"); phase != "" && len(all) == 0 {
		all = append(all, condition{kind: "phase", status: phase})
	}
	return all
}

// readyTypes are the condition types that state readiness. The first one present decides.
var readyTypes = []string{"Ready", "Available", "Succeeded", "Healthy", "AllReplicasReady", "Synced", "Reconciled", "ReconcileSuccess"}

// unreadyIn returns the condition that shows a resource to be unready, or nil.
func unreadyIn(conditions []condition) *condition {
	byType := map[string]*condition{}
	for _, c := range conditions {
		byType[c.kind] = &c
	}
	isTrue := func(kind string) bool { return byType[kind] != nil && strings.EqualFold(byType[kind].status, "true") }
	if isTrue("Complete") || isTrue("Completed") || isTrue("Succeeded") {
		return nil
	}
	for _, kind := range readyTypes {
		if isTrue(kind) {
			return nil
		} else if byType[kind] != nil {
			return byType[kind]
		}
	}
	for _, kind := range []string{"Failed", "Stalled", "Degraded", "NotReady"} {
		if isTrue(kind) {
			return byType[kind]
		}
	}
	if phase := byType["phase"]; phase != nil && slices.Contains([]string{"failed", "error", "pending"}, strings.ToLower(phase.status)) {
		return phase
	}
	return nil
}

// Unstated returns the value of protocol.Health.Unstated.
func (r *Readiness) Unstated() (lines []string) {
	for _, one := range r.resources {
		if one.status != nil && one.unready == nil {
			lines = append(lines, oneLine(fmt.Sprintf("%s has no condition for its readiness, and the status %s", one.name, one.status)))
		}
	}
	slices.Sort(lines)
	return lines
}

// Untouched returns the value of protocol.Health.Untouched.
func (r *Readiness) Untouched() (names []string) {
	for _, one := range r.resources {
		if string(one.status) == "null" {
			names = append(names, one.name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Report returns a sorted line for each last known condition, and a problem for each unready resource.
func (r *Readiness) Report() (conditions []string, unready []*protocol.Problem) {
	for _, one := range r.resources {
		name := one.name
		if one.deleted {
			name += " (before its deletion)"
		}
		for _, c := range one.conditions {
			conditions = append(conditions, oneLine(name+" "+c.String()))
		}
		if one.unready != nil {
			unready = append(unready, one.problem("%s did not become ready: %s", name, one.unready))
		}
	}
	slices.Sort(conditions)
	return conditions, sorted(append(unready, r.terminating...))
}
