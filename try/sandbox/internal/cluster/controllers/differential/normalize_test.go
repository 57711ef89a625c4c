package differential

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// deliberate lists the fields in which our controllers differ on purpose, as a kind and a path.
//
// The scenarios also avoid the behavior that we do not model; see docs/try/limits.md.
var deliberate = [][]string{
	// Used only for latency metrics.
	{"Endpoints", "metadata", "annotations", "endpoints.kubernetes.io/last-change-trigger-time"},
	{"EndpointSlice", "metadata", "annotations", "endpoints.kubernetes.io/last-change-trigger-time"},
	// Requests to an external provisioner. Ours needs none.
	{"PersistentVolumeClaim", "metadata", "annotations", "volume.kubernetes.io/storage-provisioner"},
	{"PersistentVolumeClaim", "metadata", "annotations", "volume.beta.kubernetes.io/storage-provisioner"},
	// Progress reports of a deletion, which would add a write for each object.
	{"Namespace", "status", "conditions"},
}

// incidental lists the fields that differ between two real clusters as well.
var incidental = [][]string{
	{"ConfigMap", "data", "ca.crt"},
	{"EndpointSlice", "metadata", "generation"},
	{"ReplicaSet", "metadata", "generation"},
	{"ReplicaSet", "status", "observedGeneration"},
}

// placement lists the fields that show a Pod's node. They are incidental for a Deployment: the node
// of a new Pod depends on which of several equal old Pods the rollout has removed by then.
var placement = [][]string{{"spec", "nodeName"}, {"status", "hostIP"}, {"status", "hostIPs"}}

// random matches times, IP addresses, token volumes and container IDs.
var random = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:]+Z|\b10(\.\d+){3}|kube-api-access-\w+|containerd://\w+`)

// normalize returns YAML by kind and name. Objects with the same generateName share an entry.
func normalize(objects []*unstructured.Unstructured) map[string]string {
	groups, rename := map[string][]string{}, renamer(objects)
	for _, o := range objects {
		o = o.DeepCopy()
		for _, path := range slices.Concat(deliberate, incidental) {
			if path[0] == o.GetKind() {
				unstructured.RemoveNestedField(o.Object, path[1:]...)
			}
		}
		if o.GetKind() == "Pod" && o.GetLabels()["pod-template-hash"] != "" {
			for _, path := range placement {
				unstructured.RemoveNestedField(o.Object, path...)
			}
		}
		if len(o.GetAnnotations()) == 0 {
			o.SetAnnotations(nil)
		}
		must(0, o.UnmarshalJSON([]byte(random.ReplaceAllString(rename(o), "*"))))
		canonicalize(o.Object)
		name := o.GetKind() + " " + o.GetNamespace() + "/" + o.GetName()
		groups[name] = append(groups[name], string(must(yaml.Marshal(o.Object))))
	}
	state := map[string]string{}
	for name, texts := range groups {
		slices.Sort(texts)
		state[name] = strings.Join(texts, "---\n")
	}
	return state
}

var uid = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// renamer returns a function that gives an object's JSON with stable text in place of UIDs,
// generated names and template hashes.
func renamer(objects []*unstructured.Unstructured) func(*unstructured.Unstructured) string {
	var uids, names []string
	hashes := map[string]string{}
	for _, o := range objects {
		uids = append(uids, string(o.GetUID()), "uid-of-"+o.GetName())
		if prefix := o.GetGenerateName(); prefix != "" && len(o.GetName()) == len(prefix)+5 {
			names = append(names, o.GetName()+`"`, prefix+`*"`)
		}
		labels := o.GetLabels()
		hash := cmp.Or(labels["pod-template-hash"], labels["controller.kubernetes.io/hash"],
			labels["controller-revision-hash"])
		if hash != "" {
			hashes[hash[strings.LastIndex(hash, "-")+1:]] = "hash-of-version-" + labels["version"]
		}
	}
	var pairs []string
	for _, hash := range slices.Sorted(maps.Keys(hashes)) {
		pairs = append(pairs, hash, hashes[hash])
	}
	byUID, byName := strings.NewReplacer(uids...), strings.NewReplacer(names...)
	byHash := strings.NewReplacer(pairs...)
	return func(o *unstructured.Unstructured) string {
		text := uid.ReplaceAllString(byUID.Replace(string(must(json.Marshal(o.Object)))), "uid")
		return byHash.Replace(byName.Replace(text))
	}
}

// unordered names the lists whose order is arbitrary.
var unordered = []string{"conditions", "endpoints", "addresses", "notReadyAddresses", "ports"}

// canonicalize removes the API server's bookkeeping and sorts the lists whose order is arbitrary.
func canonicalize(value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			canonicalize(item)
		}
	case fields:
		delete(value, "managedFields")
		delete(value, "resourceVersion")
		for name, inner := range value {
			canonicalize(inner)
			if items, ok := inner.([]any); ok && slices.Contains(unordered, name) {
				slices.SortFunc(items, func(a, b any) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
			}
		}
	}
}
