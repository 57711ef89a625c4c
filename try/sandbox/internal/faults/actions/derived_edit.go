package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// derivedEdit replaces the workload by Fault.edit. The sandbox does that before the run begins, so the action only
// reports whether the API server has accepted the variant and the step.
type derivedEdit struct{ base }

func (a *derivedEdit) whyImpossible(*proxy.Write) string {
	if a.VariantRefusal != "" {
		return "the variant cannot be created: " + a.VariantRefusal
	}
	return ""
}

func (*derivedEdit) inject(*proxy.Write) {}

func (a *derivedEdit) hasFired() bool { return a.State.StepsDone > 0 }

func (a *derivedEdit) obstacle() string {
	if a.Steps.Obstacle() == "" {
		return ""
	}
	return "the edit was refused: " + a.Steps.Obstacle()
}
