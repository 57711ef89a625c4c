package manifest

import (
	"slices"
	"strconv"
	"strings"
)

// See: https://helm.sh/docs/topics/charts_hooks/

// The events of `helm install`.
const (
	PreInstall  = "pre-install"
	PostInstall = "post-install"
)

const hookAnnotation = "helm.sh/hook"

// IsHook reports whether an object is a Helm hook of any event.
func (m *Manifest) IsHook() bool {
	_, isHook := m.Object.GetAnnotations()[hookAnnotation]
	return isHook
}

// IsHookOf reports whether Helm creates an object at an event.
func (m *Manifest) IsHookOf(event string) bool { return m.lists(hookAnnotation, event) }

// IsDeletedOnSuccess reports whether Helm deletes a hook once all hooks of its event have succeeded.
func (m *Manifest) IsDeletedOnSuccess() bool {
	return m.IsHook() && m.lists("helm.sh/hook-delete-policy", "hook-succeeded") && !isDefinition(m)
}

// HookWeight orders the hooks of an event. As in Helm, a weight that is no number counts as 0.
func (m *Manifest) HookWeight() int {
	weight, _ := strconv.Atoi(m.Object.GetAnnotations()["helm.sh/hook-weight"])
	return weight
}

func (m *Manifest) lists(annotation, value string) bool {
	return slices.ContainsFunc(strings.Split(m.Object.GetAnnotations()[annotation], ","), func(item string) bool {
		return strings.EqualFold(strings.TrimSpace(item), value)
	})
}
