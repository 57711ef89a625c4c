// Package environment provides the files and variables with which the controller starts: its kubeconfig,
// the in-cluster configuration, the resolver's configuration, HOME and TMPDIR.
package environment

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/node/application"
)

// AccountDir is in the private directory, and holds the files of the in-cluster configuration.
const AccountDir = "account"

const kubeconfigFormat = `apiVersion: v1
kind: Config
clusters: [{name: sandbox, cluster: {server: "https://%s", certificate-authority-data: %q}}]
users: [{name: controller, user: {token: "%s"}}]
contexts: [{name: sandbox, context: {cluster: sandbox, user: controller, namespace: %q}}]
current-context: sandbox
`

// Environment describes the controller's files. Set its fields before calling a method.
type Environment struct {
	Dir         string         // the sandbox's private directory
	Address     netip.AddrPort // of the API
	Authority   []byte         // its CA certificate, in PEM
	Token       string
	IsInCluster bool             // whether AccountDir is mounted where Pods have it
	Temporary   *isolate.TempDir // nil if the controller uses the host's TMPDIR
}

// KubeconfigPath returns the file that WriteCredentials writes.
func (e *Environment) KubeconfigPath() string { return filepath.Join(e.Dir, "kubeconfig") }

// ResolvConfPath returns the resolver's configuration that WriteCredentials writes.
func (e *Environment) ResolvConfPath() string { return filepath.Join(e.Dir, "resolv.conf") }

// Home returns the controller's HOME.
func (e *Environment) Home() string { return filepath.Join(e.Dir, "home") }

// Kubeconfig returns the kubeconfig of any program, for the API at address. The program's permissions
// depend on its role.
func (e *Environment) Kubeconfig(address netip.AddrPort, namespace string) []byte {
	return fmt.Appendf(nil, kubeconfigFormat, address, base64.StdEncoding.EncodeToString(e.Authority), e.Token, namespace)
}

// WriteCredentials writes the kubeconfig and the in-cluster files of a controller in a namespace.
func (e *Environment) WriteCredentials(namespace string) error {
	account := filepath.Join(e.Dir, AccountDir)
	if err := os.MkdirAll(account, 0o755); err != nil {
		return fmt.Errorf("writing the controller's credentials: %w", err)
	}
	files := map[string][]byte{
		e.KubeconfigPath():                  e.Kubeconfig(e.Address, namespace),
		e.ResolvConfPath():                  []byte(application.ResolvConf(namespace)),
		filepath.Join(account, "token"):     []byte(e.Token),
		filepath.Join(account, "namespace"): []byte(namespace),
		filepath.Join(account, "ca.crt"):    e.Authority,
	}
	for path, text := range files {
		if err := os.WriteFile(path, text, 0o644); err != nil {
			return fmt.Errorf("writing the controller's credentials: %w", err)
		}
	}
	return nil
}

// Reset discards what a controller has written to HOME and TMPDIR.
func (e *Environment) Reset() error {
	if err := errors.Join(e.Temporary.Reset(), os.RemoveAll(e.Home()), os.Mkdir(e.Home(), 0o700)); err != nil {
		return fmt.Errorf("emptying the controller's directories: %w", err)
	}
	return nil
}

// Variables returns the NAME=VALUE pairs to add to the controller's environment. Those in given come last,
// so they take precedence.
func (e *Environment) Variables(given map[string]string) []string {
	all := []string{
		"KUBECONFIG=" + e.KubeconfigPath(),
		"HOME=" + e.Home(),
		"GOGC=400", // a short-lived Go program then collects less often
	}
	if e.Temporary != nil {
		all = append(all, "TMPDIR="+e.Temporary.Path())
	}
	if e.IsInCluster {
		port := strconv.Itoa(int(e.Address.Port()))
		all = append(all,
			"KUBERNETES_SERVICE_HOST="+e.Address.Addr().String(),
			"KUBERNETES_SERVICE_PORT="+port,
			"KUBERNETES_SERVICE_PORT_HTTPS="+port)
	}
	for name, value := range given {
		all = append(all, name+"="+value)
	}
	return all
}
