package controllers

import "k8s.io/apimachinery/pkg/runtime/schema"

// newFields lists the fields that an older API server may discard, with the minor version from which
// the real controllers write them. A patch of such a field would be repeated forever.
// See: https://kubernetes.io/docs/reference/command-line-tools-reference/feature-gates-removed/
var newFields = []struct {
	kind  schema.GroupKind
	minor int
	path  []string
}{
	{sliceKind, 22, []string{"endpoints", "conditions", "serving"}},
	{sliceKind, 22, []string{"endpoints", "conditions", "terminating"}},
	{statefulSetKind, 23, []string{"status", "availableReplicas"}},
	{jobKind, 24, []string{"status", "ready"}},
	{jobKind, jobTrackingMinor, []string{"status", "uncountedTerminatedPods"}},
	{jobKind, 28, []string{"metadata", "annotations", tickAnnotation}},
	{jobKind, 29, []string{"status", "terminating"}},
	{podKind, resizeMinor, []string{"status", "containerStatuses", "resources"}},
	{podKind, resizeMinor, []string{"status", "containerStatuses", "allocatedResources"}},
	{podKind, resizeMinor, []string{"status", "initContainerStatuses", "resources"}},
	{podKind, resizeMinor, []string{"status", "initContainerStatuses", "allocatedResources"}},
}

// The minor versions from which the real controllers behave in a new way by default.
const (
	noTokenMinor      = 24 // a ServiceAccount gets no Secret with a token
	jobTrackingMinor  = 25 // a Job's Pods have a finalizer until they are counted
	pendingFailsMinor = 27 // a Pod that is deleted before it has started becomes Failed
	jobVerdictMinor   = 31 // a Job always has a condition for its outcome before it finishes
	resizeMinor       = 33 // a Pod can be resized, and its status has its resources
)

// since reports whether the API server has at least this minor version.
func (w *state) since(minor int) bool { return w.options.Minor == 0 || w.options.Minor >= minor }

// withoutNewFields returns a request's body without the fields that are newer than the API server.
func (w *state) withoutNewFields(kind schema.GroupKind, body fields) fields {
	for _, field := range newFields {
		if field.kind == kind && !w.since(field.minor) {
			body = omit(body, field.path).(fields)
		}
	}
	return body
}

// omit returns a copy of a value without the field at a path, which passes through lists.
func omit(value any, path []string) any {
	switch value := value.(type) {
	case []any:
		items := make([]any, len(value))
		for i, item := range value {
			items[i] = omit(item, path)
		}
		return items
	case fields:
		if len(path) == 1 {
			return with(value, path[0], nil)
		} else if inner := value[path[0]]; inner != nil {
			return with(value, path[0], omit(inner, path[1:]))
		}
	}
	return value
}
