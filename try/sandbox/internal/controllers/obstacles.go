package controllers

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
)

// Obstacles returns a clause such as "cannot start: the Secret a does not exist" for each Pod that
// is pending or has failed, and for each workload that cannot create one. A real cluster reports these in Events.
func Obstacles(objects []*unstructured.Unstructured) map[types.UID]string {
	w, all := newState(objects, Options{}), map[types.UID]string{}
	for _, o := range slices.Concat(w.kinds[replicaSetKind], w.kinds[statefulSetKind], w.kinds[daemonSetKind], w.kinds[jobKind]) {
		if account := w.missingAccount(o.namespace, part(o.spec, "template", "spec")); account != "" {
			all[types.UID(o.uid)] = fmt.Sprintf("cannot create a Pod: the ServiceAccount %s does not exist", account)
		}
	}
	for _, pod := range w.kinds[podKind] {
		uid := types.UID(pod.uid)
		if reason := cmp.Or(unboundClaim(w, pod), missingInput(w, pod)); reason != "" && phase(pod) == "Pending" {
			all[uid] = "cannot start: " + reason
		} else if end := part(firstStatus(pod), "state", "terminated"); phase(pod) == "Failed" {
			all[uid] = strings.TrimSuffix(fmt.Sprintf("exited with code %d: %s", number(0, end, "exitCode"), text(end, "message")), ": ")
		}
	}
	return all
}
