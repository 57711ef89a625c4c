package controllers

import (
	"encoding/json"
	"fmt"
	"hash/fnv"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/rand"
)

// childFrom builds an object with the labels, annotations and spec of its owner's template.
func childFrom(owner *object, name string, template fields) fields {
	metadata := fields{
		"name": name, "namespace": owner.namespace, "ownerReferences": []any{reference(owner)},
		"labels": merged(part(template, "metadata", "labels")), "annotations": merged(part(template, "metadata", "annotations")),
	}
	return fields{"metadata": metadata, "spec": merged(part(template, "spec"))}
}

// podFrom is childFrom for a Pod, which also gets the template's finalizers.
func podFrom(owner *object, name string, template fields) fields {
	pod := childFrom(owner, name, template)
	part(pod, "metadata")["finalizers"] = list(template, "metadata", "finalizers")
	return pod
}

// createPod returns a request that creates a Pod, or nil while its ServiceAccount is missing, since
// the API server would reject it.
func (w *state) createPod(pod fields) *Act {
	if w.missingAccount(text(pod, "metadata", "namespace"), part(pod, "spec")) != "" {
		return nil
	}
	return w.create(podKind, pod)
}

// missingAccount returns the name of the ServiceAccount of a Pod's spec if it does not exist, or "".
func (w *state) missingAccount(namespace string, spec fields) string {
	if account := text(spec, "serviceAccountName"); account != "default" && w.find(serviceAccountKind, namespace, account) == nil {
		return account
	}
	return ""
}

// hash returns a short content hash in Kubernetes' vowel-free encoding.
func hash(content any) string {
	bytes, _ := json.Marshal(content) // sorts map keys
	sum := fnv.New32a()
	sum.Write(bytes)
	return rand.SafeEncodeString(fmt.Sprint(sum.Sum32()))
}

// freeName replaces generateName. It returns the first unused name of a fixed sequence, so that
// equal snapshots get equal names.
func (w *state) freeName(kind schema.GroupKind, namespace, prefix string) string {
	prefix = prefix[:min(len(prefix), 58)] // like the API server: 63 characters including the suffix
	for n := 0; ; n++ {
		digits := hash(fmt.Sprint(prefix, n)) + "bcdfg"
		if name := prefix + digits[:5]; w.findStored(kind, namespace, name) == nil {
			return name
		}
	}
}
