package manifest

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/protocol"
)

// readBundle adds the CRDs and objects of an operator's bundle.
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
			case m.IsHook() && !m.IsHookOf(PreInstall) && !m.IsHookOf(PostInstall):
				in.passOver(m.Title(), "a Helm hook that an install does not run")
			case isDefinition(m):
				in.CRDs = append(in.CRDs, m)
			case m.Object.GroupVersionKind().Group == "apps" && (kind == "Deployment" || kind == "StatefulSet") && !m.IsDeletedOnSuccess():
				in.Deployments = append(in.Deployments, m)
			case MakesPods(m.Object):
				in.Workloads = append(in.Workloads, m)
			case kind == "APIService":
				in.SkipNotRun(m)
			case m.IsDeletedOnSuccess():
				in.TransientHooks = append(in.TransientHooks, m)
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

// MakesPods reports whether an object is a Pod, or one of Kubernetes' own workloads.
func MakesPods(o *unstructured.Unstructured) bool {
	return slices.Contains([]string{
		"Pod", "Deployment.apps", "StatefulSet.apps", "DaemonSet.apps", "ReplicaSet.apps", "Job.batch", "CronJob.batch",
	}, o.GroupVersionKind().GroupKind().String())
}

// PodSpecOf returns the spec of a Pod or of a workload's template, without copying it. It may be nil.
func PodSpecOf(o *unstructured.Unstructured) map[string]any {
	path := []string{"spec", "template", "spec"}
	if o.GetKind() == "Pod" {
		path = []string{"spec"}
	}
	value, _, _ := unstructured.NestedFieldNoCopy(o.Object, path...)
	spec, _ := value.(map[string]any)
	return spec
}

// ImagesOf returns the image of each container in PodSpecOf.
func ImagesOf(o *unstructured.Unstructured) (names []string) {
	for _, key := range []string{"initContainers", "containers"} {
		containers, _ := PodSpecOf(o)[key].([]any)
		for _, container := range containers {
			fields, _ := container.(map[string]any)
			name, _ := fields["image"].(string)
			names = append(names, name)
		}
	}
	return names
}

// Generated returns an object that the sandbox adds to the bundle.
func Generated(o *unstructured.Unstructured) *Manifest {
	return &Manifest{file: o.GetKind() + " " + o.GetName(), line: 1, Object: o, Source: InBundle}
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

// SkipWithoutImage records that neither a process nor an image stands for the containers of a workload.
func (in *Input) SkipWithoutImage(m *Manifest) {
	images := slices.Compact(slices.Sorted(slices.Values(ImagesOf(m.Object))))
	in.skip(m.Title(), "no process runs in its place, and `images` lacks "+strings.Join(images, " and "))
}

// SkipHook records that one of TransientHooks is not created.
func (in *Input) SkipHook(m *Manifest) {
	in.passOver(m.Title(), "a Helm hook that an install does not leave in the cluster")
}

// SkipCertificate records that the certificate of a webhook is not valid at a time.
func (in *Input) SkipCertificate(secret string, now time.Time) {
	in.skip("the certificate in "+secret, "it is not valid on "+now.UTC().Format(time.DateOnly)+", so the webhooks get another; see `date`")
}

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
