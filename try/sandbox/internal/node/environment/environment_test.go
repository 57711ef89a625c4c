package environment

import (
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/testing/fake"
)

func TestBothKindsOfCredentialsHaveTheNamespace(t *testing.T) {
	e := &Environment{Dir: t.TempDir(), Token: "secret"}
	fake.Check(t, e.WriteCredentials("123"))
	text, _ := os.ReadFile(e.KubeconfigPath())
	var kubeconfig struct {
		Contexts []struct{ Context map[string]any }
	}
	fake.Check(t, yaml.Unmarshal(text, &kubeconfig))
	inCluster, _ := os.ReadFile(filepath.Join(e.Dir, AccountDir, "namespace"))
	if kubeconfig.Contexts[0].Context["namespace"] != "123" || string(inCluster) != "123" {
		t.Errorf("%s, %s", text, inCluster)
	}
}

func TestTheServiceVariablesNeedTheAccountAndGivenOnesWin(t *testing.T) {
	for _, isInCluster := range []bool{false, true} {
		e := &Environment{Address: netip.MustParseAddrPort("127.0.0.1:16443"), IsInCluster: isInCluster}
		all := (&exec.Cmd{Env: e.Variables(map[string]string{"GOGC": "off"})}).Environ()
		if slices.Contains(all, "KUBERNETES_SERVICE_PORT=16443") != isInCluster || !slices.Contains(all, "GOGC=off") {
			t.Error(all)
		}
	}
}

func TestResetEmptiesTheHome(t *testing.T) {
	e := &Environment{Dir: t.TempDir()}
	fake.Check(t, os.MkdirAll(filepath.Join(e.Home(), "cache"), 0o700))
	fake.Check(t, e.Reset())
	if left, err := os.ReadDir(e.Home()); err != nil || len(left) > 0 {
		t.Error(left, err)
	}
}
