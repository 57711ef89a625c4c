package sandbox

import (
	"cmp"
	"path/filepath"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/cluster/manager"
	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/protocol"
)

// prepareManager connects the real kube-controller-manager to the proxy. It returns nil if the setting does not
// ask for that program.
func (s *sandbox) prepareManager(setting controllers.Setting) (*manager.Manager, error) {
	if setting.Real == nil {
		return nil, nil
	}
	if !s.world.Virtual() {
		return nil, protocol.InputErrorf("cluster-controllers: `real` needs the virtual clock: %s", cmp.Or(s.clockWarning, "real-time is set"))
	}
	program, err := process.FindExecutable(filepath.Join(s.server.Assets, controllers.Manager))
	if err != nil {
		return nil, protocol.InputErrorf("cluster-controllers: %v; set KUBEBUILDER_ASSETS to a directory with "+
			"kube-apiserver and kube-controller-manager", err)
	}
	m := manager.New(manager.Config{
		World:       s.world,
		Command:     apiserver.WithLoader(program),
		Controllers: setting.Real,
		Dir:         s.private,
		Kubeconfig:  s.credentials.Kubeconfig("default"),
		Seed:        s.nextSeed,
		Version:     s.snapshots.Version,
	})
	s.proxy.Manager = m
	return m, nil
}
