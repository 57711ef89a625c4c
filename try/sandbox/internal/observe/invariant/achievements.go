package invariant

import "slices"

// Achievements follows a campaign's expectations through one run. An expectation is achieved once it has
// become true other than by a write of the user. Any other one would also hold without a controller.
type Achievements struct {
	expectations []*Invariant
	wasFalse     map[*Invariant]bool // in the last state
	achieved     map[*Invariant]bool
}

// NewAchievements returns the Achievements of a run that has not started.
func (c *Checks) NewAchievements() *Achievements {
	all := slices.Clone(c.Expectations)
	for _, ofStep := range c.StepExpectations { // their order does not matter
		all = append(all, ofStep...)
	}
	return &Achievements{expectations: all, wasFalse: map[*Invariant]bool{}, achieved: map[*Invariant]bool{}}
}

// IsEmpty reports whether there are no expectations, so that no state is needed.
func (a *Achievements) IsEmpty() bool { return len(a.expectations) == 0 }

// Given records the state at the start of the run, or after a write of the user.
func (a *Achievements) Given(state State) {
	for _, one := range a.expectations {
		a.wasFalse[one] = !one.Require(state).Holds
	}
}

// Reached records a state in which the cluster is idle.
func (a *Achievements) Reached(state State) {
	for _, one := range a.expectations {
		holds := one.Require(state).Holds
		if holds && a.wasFalse[one] {
			a.achieved[one] = true
		}
		a.wasFalse[one] = !holds
	}
}

// Has reports whether the expectation is achieved.
func (a *Achievements) Has(expectation *Invariant) bool { return a.achieved[expectation] }
