// Package facts flattens objects for the oracles, as protocol.Facts specifies. It has the only rules
// for recognizing timestamps and generated names.
package facts

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apiserver/pkg/storage/names"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/protocol"
)

// DefaultNodes are the nodes of a cluster in which the user gives none; see Facts.is_interchangeable. No
// application uses such names for its own members.
var DefaultNodes = []string{"stopgap-node-a", "stopgap-node-b", "stopgap-node-c"}

// AddressOfNode returns the IP address of a node. The user's nodes share one address.
func AddressOfNode(name string) string {
	return fmt.Sprint("172.18.0.", 3+slices.Index(DefaultNodes, name))
}

// OfObject returns the facts of an object that was written during the period.
func OfObject(o *unstructured.Unstructured, crds []*unstructured.Unstructured, period Period) *protocol.Facts {
	f := flattener{Facts: identify(o, period), period: period, generation: fmt.Sprint(o.GetGeneration())}
	f.FieldOwners = fieldOwners(o)
	kind := shapeOf(o.GroupVersionKind(), crds)
	for _, name := range slices.Sorted(maps.Keys(o.Object)) {
		if f.Kind == "CronJob" && name == "status" { // it only describes the Jobs of Facts.is_scheduled
			continue
		}
		part := kind
		if name == "metadata" { // a CRD does not describe it
			part = builtInShape(corev1.SchemeGroupVersion.WithKind("ConfigMap"))
		}
		f.add(name, o.Object[name], part.field(name))
	}
	return f.finish()
}

// fieldOwners returns Facts.field_owners. The keys of list items are omitted, because they may be UIDs or addresses.
func fieldOwners(o *unstructured.Unstructured) string {
	var lines []string
	var add func(path string, fields any)
	add = func(path string, fields any) {
		children, _ := fields.(map[string]any)
		if len(children) == 0 {
			lines = append(lines, path)
		}
		for name, child := range children {
			if isItem := !strings.HasPrefix(name, "f:") && name != "."; isItem {
				name = "[]"
			}
			add(path+" "+name, child)
		}
	}
	entries, _, _ := unstructured.NestedFieldNoCopy(o.Object, "metadata", "managedFields")
	list, _ := entries.([]any)
	for _, one := range list {
		entry, _ := one.(map[string]any)
		add(fmt.Sprint(entry["manager"], " ", entry["operation"], " ", entry["subresource"]), entry["fieldsV1"])
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// OfExternal returns the facts of a dump. Unless it is a JSON object or array, its field is "lines".
func OfExternal(dump []byte, period Period) *protocol.Facts {
	var value any
	decoder := json.NewDecoder(bytes.NewReader(dump))
	decoder.UseNumber()
	if json.Valid(dump) {
		decoder.Decode(&value)
	}
	switch value.(type) {
	case map[string]any, []any:
	default:
		var lines []any
		for line := range strings.FieldsFuncSeq(string(dump), func(c rune) bool { return c == '\n' }) {
			lines = append(lines, line)
		}
		value = map[string]any{"lines": lines}
	}
	f := flattener{Facts: &protocol.Facts{}, period: period}
	f.add("", value, openAPI(nil))
	return f.finish()
}

// GeneratedPrefix returns an object's generateName if its name is made from that, and otherwise "". The API server
// ignores the field in a request that has a name, as that for a StatefulSet's Pod has. A stored object shows the
// difference only by the form of its name. See k8s.io/apiserver/pkg/storage/names.
func GeneratedPrefix(o *unstructured.Unstructured) string {
	prefix := o.GetGenerateName()
	suffix, hasPrefix := strings.CutPrefix(o.GetName(), prefix[:min(len(prefix), names.MaxGeneratedNameLength)])
	if !hasPrefix || !generatedSuffix.MatchString(suffix) {
		return ""
	}
	return prefix
}

func identify(o *unstructured.Unstructured, period Period) *protocol.Facts {
	text := func(path ...string) string {
		value, _, _ := unstructured.NestedFieldNoCopy(o.Object, path...)
		return fmt.Sprint(cmp.Or[any](value, ""))
	}
	f := &protocol.Facts{Kind: o.GetKind(), Namespace: o.GetNamespace(), Name: o.GetName(), Uid: string(o.GetUID()), Stem: Pattern(o.GetName())}
	if kind := o.GroupVersionKind(); builtInKinds()[kind.Kind] && !scheme.Scheme.IsGroupRegistered(kind.Group) {
		f.Kind = kind.GroupKind().String()
	}
	var owner string
	if owners := o.GetOwnerReferences(); len(owners) > 0 {
		owner = owners[0].Kind
		f.OwnerUid = string(owners[0].UID)
		f.OwnerName = owners[0].Name
	}
	if prefix := GeneratedPrefix(o); prefix != "" {
		f.Generated = prefix + "*"
	} else if timeless := period.ReplaceTimes(f.Name, "*"); timeless != f.Name {
		f.Generated = timeless
	}
	for _, node := range DefaultNodes { // an object for each node that has a Pod depends on the scheduler's choices
		if f.Kind != "Node" && f.Name != node && strings.Contains(f.Name, node) {
			f.Generated = strings.Replace(cmp.Or(f.Generated, f.Name), node, "*", 1)
			f.IsInterchangeable = f.Kind != "PersistentVolumeClaim"
		}
	}
	switch kind := o.GroupVersionKind().GroupKind().String(); {
	case kind == "ControllerRevision.apps" && (owner == "StatefulSet" || owner == "DaemonSet"):
		f.Generated, f.IsHistory = f.OwnerName+"-*", true
	case kind == "ReplicaSet.apps" && owner == "Deployment":
		f.Generated = f.OwnerName + "-*"
		f.IsHistory = text("spec", "replicas") == "0"
	case kind == "Job.batch":
		f.IsOneOff = true
		f.HasNoPods = !countsPods(o)
		f.IsScheduled = isTick(o, period)
	case kind == "Pod":
		f.Address = text("status", "podIP")
		f.IsOneOff = text("spec", "restartPolicy") != "Always" && owner != "Job"
	case kind == "Node" && slices.Contains(DefaultNodes, f.Name):
		f.Address, f.IsInterchangeable = AddressOfNode(f.Name), true
	case kind == "Service" && text("spec", "clusterIP") != corev1.ClusterIPNone:
		f.Address = text("spec", "clusterIP")
	}
	return f
}

// isTick reports whether a Job has the owner and the name that the CronJob controller gives. That name ends in the
// minutes since 1970 of a time in the run, unlike the name of a Job that is started by hand.
func isTick(job *unstructured.Unstructured, period Period) bool {
	owner := metav1.GetControllerOf(job)
	if owner == nil || owner.Kind != "CronJob" || !strings.HasPrefix(owner.APIVersion, "batch/") {
		return false
	}
	minutes, err := strconv.ParseInt(strings.TrimPrefix(job.GetName(), owner.Name+"-"), 10, 64)
	return err == nil && period.From.Unix()/60 <= minutes && minutes <= job.GetCreationTimestamp().Unix()/60
}

// Kubernetes assigns these fields. A template's hash may depend on a timestamp, and the template
// itself is a fact.
var (
	assignedPaths = []string{"metadata.managedFields", "metadata.creationTimestamp", "metadata.generation", "metadata.selfLink", "metadata.uid"}
	assignedNames = []string{
		"resourceVersion", "pod-template-hash", "controller-revision-hash", "pod-template-generation", "deprecated.daemonset.template.generation",
		"deployment.kubernetes.io/revision", "deployment.kubernetes.io/revision-history", "endpoints.kubernetes.io/last-change-trigger-time",
	}
	assignedByKind = map[string][]string{
		"Service": {"clusterIPs", "healthCheckNodePort", "nodePort"}, "Pod": {"containerID"},
		"Endpoints": {"nodeName"}, "EndpointSlice": {"nodeName", "topology"},
	}
)

var brackets = strings.NewReplacer("[", "%5B", "]", "%5D", "#", "%23")

// Escape returns a map's key as a part of a path. As in kubectl's JSONPath, a backslash precedes a dot.
func Escape(key string) string { return strings.ReplaceAll(brackets.Replace(key), ".", `\.`) }

// builtInKinds has the names of Kubernetes' own kinds.
var builtInKinds = sync.OnceValue(func() map[string]bool {
	kinds := map[string]bool{}
	for kind := range scheme.Scheme.AllKnownTypes() {
		kinds[kind.Kind] = true
	}
	return kinds
})

type flattener struct {
	*protocol.Facts
	period     Period
	generation string
}

func (f *flattener) finish() *protocol.Facts {
	slices.Sort(f.Times)
	f.Times = slices.Compact(f.Times)
	return f.Facts
}

func (f *flattener) emit(path, text string, kind protocol.Facts_Field_Type) {
	f.Fields = append(f.Fields, &protocol.Facts_Field{Path: strings.ToValidUTF8(path, "\uFFFD"), Text: []byte(text), Type: kind})
	f.Times = append(append(f.Times, f.period.Times(path)...), f.period.Times(text)...)
}

func (f *flattener) add(path string, value any, s shape) {
	switch v := value.(type) {
	case nil:
	case map[string]any:
		if items, isSet := v[setKey].([]any); isSet && len(v) == 1 && f.Kind == "" {
			f.addSet(path, items, s)
		} else {
			f.addMap(path, v, s)
		}
	case []any:
		f.addList(path, v, s)
	case string:
		f.emit(path, f.plain(path, v), protocol.Facts_Field_STRING)
	default:
		f.emit(path, fmt.Sprint(v), protocol.Facts_Field_LITERAL)
	}
}

// embeddedVersion matches the resourceVersion of an object in JSON, with one comma. A record of the last applied state
// has it if the controller has read the object first, and the API server assigns it.
var embeddedVersion = regexp.MustCompile(`\\*"resourceVersion\\*":\s*\\*"\d*\\*",\s*|(,\s*)?\\*"resourceVersion\\*":\s*\\*"\d*\\*"`)

// plain decodes the text in a Secret, and PEM data anywhere.
func (f *flattener) plain(path, text string) string {
	const tokenVolume, pemInBase64 = "kube-api-access-", "LS0tLS1CRUdJTi"
	if strings.HasPrefix(text, tokenVolume) {
		return tokenVolume + "*"
	}
	if strings.HasPrefix(path, "metadata.annotations.") && strings.Contains(text, "resourceVersion") {
		text = embeddedVersion.ReplaceAllString(text, "")
	}
	isSecretData := f.Kind == "Secret" && strings.HasPrefix(path, "data.")
	if isSecretData || strings.HasPrefix(text, pemInBase64) {
		if decoded, err := base64.StdEncoding.DecodeString(text); err == nil && utf8.Valid(decoded) {
			return string(decoded)
		}
	}
	return text
}

func (f *flattener) addMap(path string, fields map[string]any, s shape) {
	// An empty item counts. In a spec, an empty object can select an option, as `emptyDir: {}` does.
	isItem := strings.HasSuffix(path, "]")
	isOption := strings.HasPrefix(path, "spec.") && !strings.Contains(path+".", ".metadata.")
	if len(fields) == 0 && (isItem || isOption) {
		f.emit(path, "{}", protocol.Facts_Field_LITERAL)
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		at := strings.TrimPrefix(path+"."+Escape(name), ".")
		isAssigned := slices.Contains(assignedPaths, at) || slices.Contains(assignedNames, name) || slices.Contains(assignedByKind[f.Kind], name)
		switch {
		case f.Kind != "" && isAssigned:
		case f.Kind == "Pod" && at == "spec.nodeName" && f.isPlacedByScheduler(fields):
			f.emit(at, "<a node>", protocol.Facts_Field_STRING)
		case f.Kind == "" || name != "observedGeneration":
			f.add(at, fields[name], s.field(name))
		case fmt.Sprint(fields[name]) == f.generation:
			f.emit(at, "current", protocol.Facts_Field_STRING)
		default:
			f.emit(at, "outdated", protocol.Facts_Field_STRING)
		}
	}
}

// isPlacedByScheduler reports whether the default scheduler has chosen a Pod's node. That choice depends on the
// order in which the Pods were created.
func (f *flattener) isPlacedByScheduler(spec map[string]any) bool {
	return spec["schedulerName"] == corev1.DefaultSchedulerName && !strings.Contains(f.FieldOwners, "f:spec f:nodeName")
}

func (f *flattener) addList(path string, items []any, s shape) {
	item, keyFields, isOrdered := s.list()
	switch { // the API conventions apply where the schema is silent
	case strings.HasSuffix(path, ".conditions"):
		keyFields, isOrdered = []string{"type"}, false
	case len(keyFields) == 0, path == "metadata.ownerReferences":
		keyFields = []string{"name"}
	}
	var keys []string
	if !slices.ContainsFunc(items, isStructured) {
		for _, one := range items {
			keys = append(keys, f.plain(path, fmt.Sprint(one)))
		}
		if len(items) > 0 {
			f.emit(path, strings.Join(keys, "\n"), protocol.Facts_Field_LIST)
		}
	} else {
		keys = f.keysOf(items, keyFields)
		for i, one := range items {
			f.add(path+"["+keys[i]+"]", one, item)
		}
	}
	if isOrdered && len(items) > 1 {
		f.emit(path+"[#order]", strings.Join(keys, ", "), protocol.Facts_Field_LITERAL)
	}
}

// setKey marks a list of the external state whose order means nothing: {"$set": [...]}.
const setKey = "$set"

func (f *flattener) addSet(path string, items []any, s shape) {
	f.addList(path, items, s)
	if last := len(f.Fields) - 1; last >= 0 && f.Fields[last].Path == path+"[#order]" {
		f.Fields = f.Fields[:last]
	}
}

func isStructured(value any) bool {
	switch value.(type) {
	case map[string]any, []any:
		return true
	}
	return false
}

// keysOf returns the values of each item's key fields or, unless they are unique, its number.
func (f *flattener) keysOf(items []any, keyFields []string) (keys []string) {
	for _, item := range items {
		fields, _ := item.(map[string]any)
		var parts []string
		for _, name := range keyFields {
			if fields[name] != nil && !isStructured(fields[name]) {
				parts = append(parts, f.plain("", fmt.Sprint(fields[name])))
			}
		}
		key := brackets.Replace(strings.Join(parts, "/"))
		if key == "" || slices.Contains(keys, key) || f.period.Times(key) != nil {
			keys = make([]string, len(items))
			for i := range keys {
				keys[i] = "#" + strconv.Itoa(i)
			}
			break
		}
		keys = append(keys, key)
	}
	return keys
}

// countsPods reports whether the status of a Job shows that the Job has started a Pod.
func countsPods(job *unstructured.Unstructured) bool {
	for _, field := range []string{"active", "terminating", "succeeded", "failed"} {
		if count, _, _ := unstructured.NestedNumberAsFloat64(job.Object, "status", field); count > 0 {
			return true
		}
	}
	uncounted, _, _ := unstructured.NestedMap(job.Object, "status", "uncountedTerminatedPods")
	return len(uncounted) > 0
}
