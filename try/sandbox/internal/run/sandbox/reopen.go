package sandbox

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/storage"
	"stopgap.dev/sandbox/internal/cluster/webhooks"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/manifest"
	"stopgap.dev/sandbox/internal/run/workload"
)

// Starting kube-apiserver takes longer than many campaigns, so a sandbox serves one after another. Each
// must get the responses that a new sandbox would give. What cannot be undone makes the sandbox refuse.

// errUsed is the response to an OpenRequest that needs a new sandbox.
var errUsed = &protocol.Failure{Source: protocol.Failure_USED, Message: "an earlier campaign has changed this sandbox"}

// controlPlaneSettings are the parts of an OpenRequest that startControlPlane uses.
type controlPlaneSettings struct {
	assets, tracer string
	date           string
	seed           uint32
	isRealTime     bool
}

func controlPlaneSettingsOf(q *protocol.OpenRequest) controlPlaneSettings {
	c := q.Campaign
	return controlPlaneSettings{assets: q.Assets, tracer: q.Tracer, date: c.GetDate(), seed: c.GetSeed(), isRealTime: c.GetRealTime()}
}

// baseline is the state of a sandbox before its first campaign.
type baseline struct {
	settings  controlPlaneSettings
	time      time.Time
	contents  storage.Contents
	revision  int64
	variables []string // NAME=VALUE
}

func (s *sandbox) saveBaseline(q *protocol.OpenRequest) {
	s.baseline = baseline{settings: controlPlaneSettingsOf(q), time: s.world.Now(), variables: os.Environ()}
	s.baseline.contents, s.baseline.revision = s.server.Storage.Contents()
	s.isStorageNew = true
}

// isReusable reports whether only runs have happened in this sandbox, and it still works.
func (s *sandbox) isReusable() bool {
	hasServedOthers := s.hasServedHost || s.manual != nil
	return !hasServedOthers && s.interrupted.Err() == nil && s.checkControlPlane() == nil
}

// changeSteps serves q with the installation of the last campaign, and reports whether that was possible.
// If not, the sandbox must return to its baseline, and a whole set-up then reports any error in q.
func (s *sandbox) changeSteps(q *protocol.OpenRequest) bool {
	if s.opened == nil || !s.isReusable() || !haveSameInstallation(s.opened, q) || webhooks.AppearIn(s.input.Workload) {
		return false
	}
	// A run may have defined kinds that a step must not rely on.
	if _, err := s.restore(s.start); err != nil || s.kinds.Refresh() != nil {
		return false
	}
	if s.input.ReadSteps(q.Campaign) != nil || webhooks.AppearIn(s.input.Workload) || s.checkClients(q.Campaign) != nil {
		return false
	}
	planner := workload.Planner{Kinds: s.kinds, Namespace: q.Campaign.GetNamespace()}
	steps, err := planner.Plan(s.input.Workload)
	if err != nil {
		return false
	}
	s.workload, s.given = steps, workload.NewGiven(s.initial, steps)
	s.kubelet.Shell = s.shellSpec(q.Campaign)
	s.checks, err = invariant.NewChecks(q.Campaign, s.kinds)
	return err == nil
}

// haveSameInstallation reports whether two requests differ only in the campaign's name and in steps that
// apply no further files. The set-up looks into those for Services and for documents to skip.
func haveSameInstallation(a, b *protocol.OpenRequest) bool {
	a, b = proto.CloneOf(a), proto.CloneOf(b)
	for _, campaign := range []*protocol.Campaign{a.GetCampaign(), b.GetCampaign()} {
		if campaign == nil {
			return false
		}
		campaign.Name = nil
		campaign.Steps = slices.DeleteFunc(campaign.Steps, func(step *protocol.Step) bool {
			return step.GetApply() == "" || slices.Contains(campaign.Apply, step.GetApply())
		})
	}
	return proto.Equal(a, b)
}

// returnToBaseline undoes the last campaign, except in the storage; see resetStorage. Its error is errUsed if
// the sandbox cannot serve q.
func (s *sandbox) returnToBaseline(q *protocol.OpenRequest) error {
	if controlPlaneSettingsOf(q) != s.baseline.settings || !s.isReusable() {
		return errUsed
	}
	s.endWorld()
	s.stubs.Close()
	s.campaign = campaign{}
	s.proxy.User = ""
	s.world.Set(s.baseline.time)
	os.Clearenv()
	for _, variable := range s.baseline.variables {
		name, value, _ := strings.Cut(variable, "=")
		os.Setenv(name, value)
	}
	if err := errors.Join(s.network.ForgetCampaign(), s.useNamespace("default")); err != nil {
		return fmt.Errorf("undoing the last campaign: %w", err)
	}
	return nil
}

// definitions is the storage with only a campaign's CRDs. Workloads usually have the same ones, and the API
// server takes longer to remove and create them than the rest of the set-up.
type definitions struct {
	manifests []byte // in JSON
	contents  storage.Contents
	revision  int64
	kinds     *apiserver.Kinds
}

// resetStorage leaves only the API server's own objects and the CRDs of input, and returns the served kinds.
func (s *sandbox) resetStorage(input *manifest.Input) (*apiserver.Kinds, error) {
	manifests, err := json.Marshal(input.CRDObjects())
	if err != nil {
		return nil, fmt.Errorf("encoding the CRDs: %w", err)
	}
	if last := s.definitions; bytes.Equal(manifests, last.manifests) {
		if err := s.server.Restore(last.contents, last.revision); err != nil {
			return nil, fmt.Errorf("undoing the last campaign: %w", err)
		}
		return last.kinds, workload.AwaitDefined(s.server.Request, last.kinds, input.CRDs)
	}
	if !s.isStorageNew {
		if err := s.server.Restore(s.baseline.contents, s.baseline.revision); err != nil {
			return nil, fmt.Errorf("undoing the last campaign: %w", err)
		}
	}
	s.isStorageNew = false
	kinds, err := apiserver.NewKinds(s.server.Config)
	if err != nil {
		return nil, fmt.Errorf("reading API discovery: %w", err)
	}
	if err := workload.Define(s.server.Request, kinds, input.CRDs); err != nil {
		return nil, err
	}
	if err := s.upstream.Normalize(); err != nil {
		return nil, fmt.Errorf("normalizing the API server's own objects: %w", err)
	}
	s.definitions = definitions{manifests: manifests, kinds: kinds}
	s.definitions.contents, s.definitions.revision = s.server.Storage.Contents()
	return kinds, nil
}
