package manifest

import (
	"slices"
	"strings"

	"stopgap.dev/sandbox/internal/protocol"
)

// readBundle adds the CRDs and objects of an operator's bundle. It leaves out all
// that needs a running container.
func (in *Input) readBundle(q *protocol.OpenRequest) error {
	skipped := q.Campaign.GetInstall().GetSkip()
	unused := slices.Clone(skipped)
	for _, path := range q.Bundle {
		found, err := in.readPartOfBundle(path, q.BundleTitle)
		if err != nil {
			return err
		}
		for _, m := range found {
			m.Source = InBundle
			kind := m.Object.GetKind()
			names := func(text string) bool {
				return strings.EqualFold(text, kind) || strings.EqualFold(text, m.Title())
			}
			unused = slices.DeleteFunc(unused, names)
			switch {
			case slices.ContainsFunc(skipped, names):
			case !outlastsHelmInstall(m):
				in.skip(m.Title(), "a Helm hook that an install does not leave in the cluster")
			case isDefinition(m):
				in.CRDs = append(in.CRDs, m)
			case m.Object.GroupVersionKind().Group == "apps" && (kind == "Deployment" || kind == "StatefulSet"):
				in.Deployments = append(in.Deployments, m)
			case slices.Contains([]string{"DaemonSet", "Job", "CronJob", "Pod", "APIService"}, kind):
				in.SkipNotRun(m)
			default:
				in.addObject(m)
			}
		}
	}
	if len(unused) > 0 {
		return protocol.InputErrorf("cannot skip %s: the bundle has no such KIND or KIND/NAME", unused[0])
	}
	return nil
}

// outlastsHelmInstall reports whether an object exists after `helm install`. `helm template` also prints
// the hooks of other commands, and those that are deleted once they have succeeded.
func outlastsHelmInstall(m *Manifest) bool {
	annotations := m.Object.GetAnnotations()
	lists := func(key, value string) bool {
		return slices.ContainsFunc(strings.Split(annotations[key], ","), func(item string) bool {
			return strings.EqualFold(strings.TrimSpace(item), value)
		})
	}
	const hook = "helm.sh/hook"
	if _, isHook := annotations[hook]; !isHook {
		return true
	}
	isDeleted := lists("helm.sh/hook-delete-policy", "hook-succeeded") && !isDefinition(m)
	return (lists(hook, "pre-install") || lists(hook, "post-install")) && !isDeleted
}

// readPartOfBundle reads the user's file or directory, or a tool's temporary output if that has a title.
func (in *Input) readPartOfBundle(path, title string) ([]*Manifest, error) {
	if title == "" {
		return in.read(path)
	}
	return in.readFile(path, title, false)
}

// Title returns KIND/NAME.
func (m *Manifest) Title() string { return m.Object.GetKind() + "/" + m.Object.GetName() }

// SkipNotRun records that no process stands for the containers of an object in the bundle.
func (in *Input) SkipNotRun(m *Manifest) { in.skip(m.Title(), "no process runs in its place") }

// SkipWebhook records that no process stands for the server of a webhook configuration in the bundle.
func (in *Input) SkipWebhook(m *Manifest) {
	in.skip(m.Title(), "no process runs in place of the Deployment that serves it")
}

// SkipRejected records that the API server has rejected a Deployment for which a process runs.
func (in *Input) SkipRejected(m *Manifest, message string) {
	in.skip(m.Title(), "its process runs without a Pod: "+message)
}

// SkipUnserved records that no CRD defines the kind of an object in the bundle.
func (in *Input) SkipUnserved(m *Manifest) {
	in.skip(m.Title(), "its CustomResourceDefinition is not installed")
}
