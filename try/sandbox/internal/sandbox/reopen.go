package sandbox

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/storage"
)

// Starting kube-apiserver takes longer than many campaigns, so a sandbox serves one after another. Each
// must get the responses that a new sandbox would give. What cannot be undone makes the sandbox refuse.

// errUsed is the response to an OpenRequest that needs a new sandbox.
var errUsed = &protocol.Failure{Source: protocol.Failure_USED, Message: "an earlier campaign has changed this sandbox"}

// controlPlaneSettings are the parts of an OpenRequest that startControlPlane uses.
type controlPlaneSettings struct {
	assets, clock string
	date          string
	seed          uint32
	isRealTime    bool
}

func controlPlaneSettingsOf(q *protocol.OpenRequest) controlPlaneSettings {
	c := q.Campaign
	return controlPlaneSettings{assets: q.Assets, clock: q.Clock, date: c.GetDate(), seed: c.GetSeed(), isRealTime: c.GetRealTime()}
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
}

// returnToBaseline undoes the last campaign, apart from its mounts. Its error is errUsed if the sandbox
// cannot serve q.
func (s *sandbox) returnToBaseline(q *protocol.OpenRequest) error {
	hasServedOthers := s.hasServedHost || s.manual != nil
	mayHideFiles := s.mounts != "" && q.WorkingDirectory != s.workingDirectory
	isBroken := s.interrupted.Err() != nil || s.checkControlPlane() != nil
	if controlPlaneSettingsOf(q) != s.baseline.settings || hasServedOthers || mayHideFiles || isBroken {
		return errUsed
	}
	s.endWorld()
	s.campaign = campaign{}
	s.proxy.User = ""
	s.world.Set(s.baseline.time)
	os.Clearenv()
	for _, variable := range s.baseline.variables {
		name, value, _ := strings.Cut(variable, "=")
		os.Setenv(name, value)
	}
	err := errors.Join(
		s.network.ForgetCampaign(),
		s.environment.WriteCredentials("default"),
		s.environment.Reset(),
		s.server.Restore(s.baseline.contents, s.baseline.revision),
	)
	if err != nil {
		return fmt.Errorf("undoing the last campaign: %w", err)
	}
	return nil
}

// mountOnce makes the controller's files appear, unless an earlier campaign has done so. Mounts last as long
// as the sandbox, so the error is errUsed if that campaign had others.
func (s *sandbox) mountOnce() error {
	wanted := s.pods.DescribeMounts()
	if s.mounts == wanted {
		return nil
	}
	if s.mounts != "" {
		return errUsed
	}
	s.mounts = wanted
	return s.pods.Mount(s.environment.Dir)
}
