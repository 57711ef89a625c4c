// Package install decides which of a bundle's programs run besides the controller, and reads their progress from
// the stored objects. Those that go on running after the install are the controller's companions.
//
// See docs/internals/try.md#the-install.
package install

import (
	"cmp"
	"slices"

	"stopgap.dev/sandbox/internal/run/manifest"
)

// Plan holds the workloads of a bundle that have a container from the campaign's images.
type Plan struct {
	// Hooks has all hooks of the install in Helm's order, also those without containers. It is empty unless one
	// of the bundle's workloads runs.
	Hooks []*manifest.Manifest
	// Workloads has those that are no hooks, and for which no process stands.
	Workloads []*manifest.Manifest
	// Idle has the Deployments that do not run at all.
	Idle []*manifest.Manifest
}

// NewPlan selects among the hooks and workloads of input, and the Deployments without a process. It notes the
// others as skipped, and takes the Hooks out of input.Objects.
func NewPlan(input *manifest.Input, withoutProcess []*manifest.Manifest, hasImage func(reference string) bool) *Plan {
	p := &Plan{}
	var hooks []*manifest.Manifest
	for _, m := range slices.Concat(withoutProcess, input.Workloads) {
		switch {
		case m.Object.GetKind() == "CronJob":
			input.SkipNotRun(m)
		case !slices.ContainsFunc(manifest.ImagesOf(m.Object), hasImage):
			input.SkipWithoutImage(m)
			if slices.Contains(withoutProcess, m) {
				p.Idle = append(p.Idle, m)
			}
		case m.IsHook() && RunsToCompletion(m.Object):
			hooks = append(hooks, m)
		default:
			p.Workloads = append(p.Workloads, m)
		}
	}
	if len(hooks)+len(p.Workloads) == 0 {
		for _, m := range input.TransientHooks {
			input.SkipHook(m)
		}
		return p
	}
	input.Objects = slices.DeleteFunc(input.Objects, func(m *manifest.Manifest) bool {
		isHook := m.Source == manifest.InBundle && m.IsHook()
		if isHook {
			p.Hooks = append(p.Hooks, m)
		}
		return isHook
	})
	p.Hooks = slices.Concat(p.Hooks, input.TransientHooks, hooks)
	slices.SortStableFunc(p.Hooks, func(a, b *manifest.Manifest) int {
		return cmp.Or(cmp.Compare(a.HookWeight(), b.HookWeight()), cmp.Compare(a.Object.GetName(), b.Object.GetName()))
	})
	return p
}

// IsEmpty reports whether the bundle has no program but the controller.
func (p *Plan) IsEmpty() bool { return len(p.Hooks)+len(p.Workloads) == 0 }

// HooksOf returns the hooks of an event.
func (p *Plan) HooksOf(event string) []*manifest.Manifest {
	return slices.DeleteFunc(slices.Clone(p.Hooks), func(m *manifest.Manifest) bool { return !m.IsHookOf(event) })
}
