package health

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/observe/facts"
	"stopgap.dev/sandbox/internal/protocol"
)

// ViewsOf returns the value of protocol.ClusterView.Objects for all objects of a cluster, in their
// order. The hidden objects only supply further CRDs.
func ViewsOf(objects, hidden []*unstructured.Unstructured, isGiven func(*unstructured.Unstructured) bool) (views []*protocol.ObjectView) {
	obstacles := controllers.Obstacles(objects)
	// An expectation about the kind of a sample also applies to a built-in kind with the same name.
	isSampleKind := map[string]bool{}
	for _, o := range objects {
		if isCustom(o) && isGiven(o) {
			isSampleKind[o.GetKind()] = true
		}
	}
	for _, o := range objects {
		view := viewOf(o, isGiven(o))
		view.CannotHaveStatus = view.IsGiven && view.IsCustom && facts.CannotHaveStatus(o.GroupVersionKind(), slices.Concat(objects, hidden))
		view.Obstacle = obstacles[o.GetUID()]
		if view.IsCustom || view.IsGiven || isSampleKind[view.Kind] || len(view.OwnerUids) > 0 || len(view.Conditions) > 0 || view.Obstacle != nil {
			views = append(views, view)
		}
	}
	return views
}

func isCustom(o *unstructured.Unstructured) bool {
	return !scheme.Scheme.IsGroupRegistered(o.GroupVersionKind().Group)
}

func viewOf(o *unstructured.Unstructured, isGiven bool) *protocol.ObjectView {
	// A custom resource may give any field any type. One of an unusual type counts as absent.
	status, _ := o.Object["status"].(map[string]any)
	view := &protocol.ObjectView{
		Uid:           string(o.GetUID()),
		Kind:          o.GetKind(),
		Namespace:     o.GetNamespace(),
		Name:          o.GetName(),
		IsCustom:      isCustom(o),
		OwnerUids:     uidsOf(o.GetOwnerReferences()),
		Generation:    o.GetGeneration(),
		IsTerminating: o.GetDeletionTimestamp() != nil,
		Finalizers:    o.GetFinalizers(),
		Conditions:    conditionsIn(status),
		IsGiven:       isGiven,
	}
	if isGiven && status != nil {
		status = maps.Clone(status)
		delete(status, "conditions")
		view.Status = jsonOf(status)
	}
	if spec := o.Object["spec"]; isGiven && view.IsCustom && spec != nil {
		view.Spec = jsonOf(spec)
	}
	return view
}

func uidsOf(owners []metav1.OwnerReference) (uids []string) {
	for _, owner := range owners {
		uids = append(uids, string(owner.UID))
	}
	return uids
}

func conditionsIn(status map[string]any) (conditions []*protocol.Condition) {
	items, _ := status["conditions"].([]any)
	for _, item := range items {
		fields, _ := item.(map[string]any)
		text := func(name string) string {
			if fields[name] == nil {
				return ""
			}
			return fmt.Sprint(fields[name])
		}
		if text("type") == "" {
			continue
		}
		generation, _ := strconv.ParseInt(text("observedGeneration"), 10, 64) // 0 if it is no number
		conditions = append(conditions, &protocol.Condition{
			Type:               text("type"),
			Status:             text("status"),
			Reason:             text("reason"),
			Message:            text("message"),
			ObservedGeneration: generation,
		})
	}
	return conditions
}

func jsonOf(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Errorf("encoding a value that was decoded from JSON: %w", err))
	}
	return string(text)
}

// RejectedWrite describes an action that is impossible for the reason in message.
func RejectedWrite(act *controllers.Act, message string) *protocol.BlockedWrite {
	write := blockedWrite(act)
	write.Message = message
	var o metav1.PartialObjectMetadata
	if isObject := json.Unmarshal(act.Body, &o) == nil; isObject {
		write.OwnerUids = uidsOf(o.OwnerReferences)
	}
	return write
}

// DiscardedWrite describes an action that has succeeded without any effect.
func DiscardedWrite(act *controllers.Act) *protocol.BlockedWrite {
	write := blockedWrite(act)
	write.IsDiscarded = true
	return write
}

func blockedWrite(act *controllers.Act) *protocol.BlockedWrite {
	return &protocol.BlockedWrite{
		Actor:       act.Actor,
		Verb:        act.Verb,
		Kind:        act.Kind,
		Namespace:   act.Namespace,
		Name:        act.Name,
		Subresource: act.Subresource,
	}
}
