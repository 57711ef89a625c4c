package sandbox

import (
	"errors"
	"fmt"
	"slices"

	"stopgap.dev/sandbox/internal/cluster/webhooks"
	"stopgap.dev/sandbox/internal/observe/facts"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/edits"
	"stopgap.dev/sandbox/internal/run/workload"
)

// variant is the input of a run with a derived edit.
type variant struct {
	steps    workload.Steps
	snapshot string // the initial one
	refusal  string // why the variant cannot be created; empty if it can
}

// describeEdits sets Opened.edits and Opened.creation_fields.
func (s *sandbox) describeEdits(opened *protocol.Opened) {
	objects := slices.Concat(s.snapshots.Hidden(), s.snapshots.Objects())
	var samples []edits.Sample
	for _, one := range s.initial.Samples() {
		schema := edits.Schema(facts.SchemaOf(one.Kind, objects)).Spec()
		samples = append(samples, edits.Sample{Object: one.Object, Spec: one.Spec, Schema: schema})
		opened.CreationFields = append(opened.CreationFields, schema.CreationFields(one.Kind.Kind+" spec")...)
	}
	slices.Sort(opened.CreationFields)
	opened.CreationFields, opened.Edits = slices.Compact(opened.CreationFields), edits.Derive(samples)
}

// variantOf returns nil for a run of the campaign's own workload.
func (s *sandbox) variantOf(q *protocol.RunRequest) (*variant, error) {
	if len(q.Faults) == 0 || q.Faults[0].Edit == nil {
		return nil, nil
	}
	edit := q.Faults[0].Edit
	key := fmt.Sprint(edit.Object, edit.Patch, edit.IsReverted)
	if known := s.variants[key]; known != nil {
		return known, nil
	}
	planned, err := s.initial.Variant(edit)
	v := &variant{steps: planned.Steps, snapshot: s.start}
	if err == nil && len(planned.Creation) > 0 {
		v.snapshot, err = s.createVariant(planned.Creation)
	}
	if failure, isFailure := errors.AsType[*protocol.Failure](err); isFailure && failure.Source == protocol.Failure_INPUT {
		v = &variant{snapshot: s.start, refusal: failure.Message}
	} else if err != nil {
		return nil, err
	}
	s.variants[key] = v
	return v, nil
}

// createVariant makes the requests in the initial state, as the set-up would, and returns the ID of the result.
func (s *sandbox) createVariant(requests []webhooks.Request) (string, error) {
	defer s.endWorld()
	s.snapshots.TrackCreations(false)
	state, err := s.enter(s.start, uint64(s.opened.Campaign.GetSeed()), 0)
	for _, request := range requests {
		if err == nil {
			err = request()
		}
	}
	if _, needsWebhook := errors.AsType[webhooks.UnavailableError](err); needsWebhook {
		err = s.bootstrap.Admit(func() (webhooks.Controller, error) { return startForWebhooks(s, s.opened, s.start) }, requests)
	}
	if err != nil {
		return "", err
	}
	s.snapshots.TrackCreations(false)
	if _, err := s.snapshots.Refresh(); err != nil {
		return "", fmt.Errorf("reading the variant: %w", err)
	}
	return s.saveNow(state)
}

// wholeWorkload returns the steps of the campaign or of the variant, including those that the request omits.
func (r *run) wholeWorkload() workload.Steps {
	if v := r.options.variant; v != nil {
		return v.steps
	}
	return r.sandbox.workload
}

// requestedWorkload returns the steps that the run applies.
func (r *run) requestedWorkload() workload.Steps {
	q := r.request
	if r.options.variant.whyRefused() != "" {
		return nil
	}
	steps := r.wholeWorkload().Without(q.OmittedSteps).UpTo(q.LastStep)
	if r.options.variant != nil {
		return steps
	}
	return steps.Before(q.FirstOmittedStep)
}

func (v *variant) whyRefused() string {
	if v == nil {
		return ""
	}
	return v.refusal
}
