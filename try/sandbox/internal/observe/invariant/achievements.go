package invariant

import "slices"

// Achievements follows a campaign's expectations through one run. An expectation is achieved once it has
// become true other than by a write of the user. Any other one would also hold without a controller.
type Achievements struct {
	expectations []*Invariant
	wasFalse     map[*Invariant]bool // in the last state
	achieved     map[*Invariant]bool
	everFalse    map[application]bool
	given        map[string]bool // the objects that any call of Given has seen, by NameOf
}

// application is an expectation with a kind, applied to one object.
type application struct {
	expectation *Invariant
	object      string // see NameOf
}

// NewAchievements returns the Achievements of a run that has not started.
func (c *Checks) NewAchievements() *Achievements {
	all := slices.Clone(c.Expectations)
	for _, ofStep := range c.StepExpectations { // their order does not matter
		all = append(all, ofStep...)
	}
	return &Achievements{
		expectations: all, wasFalse: map[*Invariant]bool{}, achieved: map[*Invariant]bool{},
		everFalse: map[application]bool{}, given: map[string]bool{},
	}
}

// IsEmpty reports whether there are no expectations, so that no state is needed.
func (a *Achievements) IsEmpty() bool { return len(a.expectations) == 0 }

// Given records the state at the start of the run, or after a write of the user.
func (a *Achievements) Given(state State) {
	for _, o := range state.Objects {
		a.given[NameOf(o)] = true
	}
	a.noteViolators(state)
	for _, one := range a.expectations {
		a.wasFalse[one] = !one.Require(state).Holds
	}
}

// Reached records a state in which the cluster is idle.
func (a *Achievements) Reached(state State) {
	a.noteCreated(state)
	a.noteViolators(state)
	for _, one := range a.expectations {
		holds := one.Require(state).Holds
		if holds && a.wasFalse[one] {
			a.achieved[one] = true
		}
		a.wasFalse[one] = !holds
	}
}

// noteCreated finds the objects that the user did not create. No expectation held for such an object while it
// was missing.
func (a *Achievements) noteCreated(state State) {
	for _, o := range state.Objects {
		for _, one := range a.expectations {
			if one.isAbout(o) && !a.given[NameOf(o)] {
				a.everFalse[application{one, NameOf(o)}] = true
			}
		}
	}
}

func (a *Achievements) noteViolators(state State) {
	for _, one := range a.expectations {
		for _, o := range one.Violators(state) {
			a.everFalse[application{one, NameOf(o)}] = true
		}
	}
}

// VacuousUIDs returns the value of MetExpectation.vacuous_uids. For example, `App: object.metadata.name != "a" ||
// has(object.status)` is vacuous for every App but a.
func (a *Achievements) VacuousUIDs(expectation *Invariant, state State) (uids []string) {
	for _, o := range state.Objects {
		if o.GetKind() == expectation.Kind && (!expectation.isAbout(o) || !a.everFalse[application{expectation, NameOf(o)}]) {
			uids = append(uids, string(o.GetUID()))
		}
	}
	return uids
}

// Has reports whether the expectation is achieved.
func (a *Achievements) Has(expectation *Invariant) bool { return a.achieved[expectation] }
