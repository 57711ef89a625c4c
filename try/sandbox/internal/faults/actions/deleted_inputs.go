package actions

import (
	"slices"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/run/workload"
)

// deletedInputs deletes the user's Secrets and ConfigMaps in the namespace of the object that the next step deletes.
// The run ends with that step, because later steps may need those inputs.
type deletedInputs struct{ clusterFault }

func (a *deletedInputs) inject(*proxy.Write) {
	requests := a.Steps.NextRequests()
	for _, o := range a.Objects() {
		isInput := o.GetAPIVersion() == "v1" && (o.GetKind() == "Secret" || o.GetKind() == "ConfigMap") && a.IsGiven(o)
		isBeside := func(q *workload.Request) bool { return q.Namespace() == o.GetNamespace() }
		if isInput && slices.ContainsFunc(requests, isBeside) && a.send(workload.Deletion(a.Kinds, o), true) == "" {
			a.hit()
		}
	}
}

func (a *deletedInputs) obstacle() string { return "no Secret or ConfigMap could be deleted" }

func (a *deletedInputs) endsRun() bool { return true }
