package recorder

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// objectsByName holds objects by NAMESPACE/NAME or NAME.
type objectsByName map[string]*unstructured.Unstructured

// write is a request that the server has accepted, with its effect.
type write struct {
	method        string
	body          []byte
	kind          schema.GroupKind
	before, after objectsByName
	uids          *strings.Replacer // from uidExpressions
}

const uidExpression = "${cel: objects.filter(o, o.kind == '%s' && o.metadata.name == '%s' && o.metadata.?namespace.orValue('') == '%s')[0].metadata.uid}"

// uidExpressions replaces each JSON string that is an object's UID, which differs in other runs, with
// a placeholder of invariant.Template.
func uidExpressions(objects []*unstructured.Unstructured) *strings.Replacer {
	var pairs []string
	for _, o := range objects {
		expression := fmt.Sprintf(uidExpression, o.GetKind(), o.GetName(), o.GetNamespace())
		pairs = append(pairs, strconv.Quote(string(o.GetUID())), strconv.Quote(expression))
	}
	return strings.NewReplacer(pairs...)
}

// changes describes a write by its effect, so that every verb and kind of patch becomes a step.
func (w write) changes() (changes []*protocol.Recorded) {
	for _, name := range slices.Sorted(maps.Keys(w.after)) {
		if w.before[name] == nil {
			text := w.manifestOf(w.after[name])
			changes = append(changes, &protocol.Recorded{
				Change:    &protocol.Recorded_Created{Created: text},
				NeedsStep: strings.Contains(text, "${cel:"),
			})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(w.before)) {
		if step := w.stepFor(name); step != nil {
			changes = append(changes, &protocol.Recorded{Change: &protocol.Recorded_Step{Step: step}})
		}
	}
	return changes
}

// stepFor returns the step with the write's effect on an object that existed, or nil if it had none.
func (w write) stepFor(name string) *protocol.Step {
	old, current := w.before[name], w.after[name]
	object := w.kind.String() + "/" + name
	isDeleted := current == nil || current.GetDeletionTimestamp() != nil
	if isDeleted && old.GetDeletionTimestamp() == nil {
		return &protocol.Step{Action: &protocol.Step_Delete{Delete: object}, Propagation: propagationOf(current)}
	}
	merge := `{"metadata":{"finalizers":null}}` // the only way for an update to remove an object
	if current != nil {
		patch, _ := jsonpatch.CreateMergePatch(patchable(old), patchable(current))
		merge = w.asTemplate(patch)
	}
	if merge == "{}" || w.method == http.MethodDelete {
		return nil
	}
	patch := &protocol.Patch{Object: &object, Source: &protocol.Patch_Merge{Merge: merge}}
	return &protocol.Step{Action: &protocol.Step_Patch{Patch: patch}}
}

// propagationOf returns Step.propagation for an object that has just been deleted, and that is nil if it is gone. Its
// finalizers also show a default, such as that of a Job, whose Pods are orphaned.
func propagationOf(deleted *unstructured.Unstructured) *string {
	switch {
	case deleted == nil:
	case slices.Contains(deleted.GetFinalizers(), metav1.FinalizerOrphanDependents):
		return new("orphan")
	case slices.Contains(deleted.GetFinalizers(), metav1.FinalizerDeleteDependents):
		return new("foreground")
	}
	return nil
}

// asTemplate returns the invariant.Template that yields a JSON document in any run.
func (w write) asTemplate(document []byte) string {
	return w.uids.Replace(string(invariant.Quote(document)))
}

// patchable returns an object in JSON, without the records of the API server and of kubectl.
func patchable(o *unstructured.Unstructured) []byte {
	o = o.DeepCopy()
	for _, field := range []string{"managedFields", "resourceVersion", "generation"} {
		unstructured.RemoveNestedField(o.Object, "metadata", field)
	}
	annotations := o.GetAnnotations()
	delete(annotations, "kubectl.kubernetes.io/last-applied-configuration")
	if len(annotations) == 0 {
		annotations = nil
	}
	o.SetAnnotations(annotations)
	text, _ := json.Marshal(o.Object)
	return text
}

// manifestOf returns the YAML of what a client has sent to create an object. The stored object has
// defaults and allocations, which a workload must leave to the server and the webhooks.
func (w write) manifestOf(stored *unstructured.Unstructured) string {
	o := &unstructured.Unstructured{}
	if isProtobuf := utilyaml.Unmarshal(w.body, &o.Object) != nil; isProtobuf {
		typed, _, _ := scheme.Codecs.UniversalDeserializer().Decode(w.body, nil, nil)
		text, _ := json.Marshal(typed)
		utilyaml.Unmarshal(text, &o.Object)
	}
	if o.GetKind() == "" {
		o.SetGroupVersionKind(stored.GroupVersionKind())
	}
	o.SetName(stored.GetName())
	o.SetNamespace(stored.GetNamespace())
	delete(o.Object, "status")
	text, _ := yaml.JSONToYAML([]byte(w.asTemplate(patchable(o))))
	return string(text)
}
