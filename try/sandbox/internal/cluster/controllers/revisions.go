package controllers

import "slices"

// keepRevision returns the ControllerRevision of a workload's current template, or the request that
// records it. A rollback reuses the old object with a new revision number.
func keepRevision(w *state, owner *object) (*object, *Act) {
	template := part(owner.spec, "template")
	number, now := 0, (*object)(nil)
	for _, revision := range w.controlled(owner, revisionKind) {
		number = max(number, revisionNumber(revision))
		if now == nil && (same(templateOf(revision), template) || revision.name == owner.name+"-"+hash(template)) {
			now = revision
		}
	}
	if now != nil {
		if revisionNumber(now) < number {
			return now, w.patch(now, fields{"revision": number + 1})
		}
		return now, nil
	}
	return nil, createRevision(w, owner, template, number+1)
}

func createRevision(w *state, owner *object, template fields, number int) *Act {
	digits := hash(template)
	labels := merged(part(template, "metadata", "labels"))
	if owner.kind == daemonSetKind {
		labels["controller-revision-hash"] = digits
	} else {
		labels["controller.kubernetes.io/hash"] = digits
	}
	return w.create(revisionKind, fields{
		"metadata": fields{
			"name": owner.name + "-" + digits, "namespace": owner.namespace, "labels": labels,
			"annotations": part(owner.metadata, "annotations"), "ownerReferences": []any{reference(owner)},
		},
		"data":     fields{"spec": fields{"template": with(template, "$patch", "replace")}},
		"revision": number,
	})
}

// forgetRevisions prunes old revisions, except those that are current, used by a Pod or within the
// history limit.
func forgetRevisions(w *state, owner *object, live ...*object) *Act {
	names := map[string]bool{}
	for _, revision := range live {
		names[revision.name] = true
	}
	for _, pod := range w.controlled(owner, podKind) {
		label := text(pod.labels(), "controller-revision-hash") // has no name prefix on DaemonSet Pods
		names[label], names[owner.name+"-"+label] = true, true
	}
	old := slices.DeleteFunc(w.controlled(owner, revisionKind), func(o *object) bool { return names[o.name] })
	return forget(w, owner, old, revisionNumber)
}

func revisionNumber(revision *object) int { return number(0, revision.all, "revision") }

func templateOf(revision *object) fields {
	return with(part(revision.all, "data", "spec", "template"), "$patch", nil)
}
