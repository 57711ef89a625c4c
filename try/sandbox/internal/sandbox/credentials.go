package sandbox

import (
	"encoding/base64"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"

	"stopgap.dev/sandbox/internal/application"
	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/proxy"
)

// Fixed ports keep snapshots and traces comparable if a controller stores the address.
const proxyPort, serverPort = 16443, 16444

// openProxy starts to listen. On the host's network, other users can connect, so it requires the token.
func (s *sandbox) openProxy() (err error) {
	s.proxy = &proxy.Proxy{World: s.world, Upstream: s.upstream}
	if s.address = lockstep.Loopback(proxyPort); !s.isolated {
		s.address, s.proxy.Token = lockstep.Loopback(0), s.token
	}
	if s.tls, err = s.authority.ServerConfig("kubernetes.default.svc", "kubernetes.default.svc.cluster.local", "kubernetes.default", "kubernetes"); err != nil {
		return err
	}
	listener, err := s.world.Listen(nil, s.address, s.serveAPI)
	if err != nil {
		return err
	}
	s.address = listener.Address
	return s.writeCredentials("default")
}

func (s *sandbox) serveAPI(c *lockstep.Conn) { lockstep.ServeHTTP(c, s.tls, s.proxy.Handle) }

const kubeconfig = `apiVersion: v1
kind: Config
clusters: [{name: sandbox, cluster: {server: "https://%s", certificate-authority-data: %q}}]
users: [{name: controller, user: {token: "%s"}}]
contexts: [{name: sandbox, context: {cluster: sandbox, user: controller, namespace: %q}}]
current-context: sandbox
`

// kubeconfigFor returns the kubeconfig of any program. Its permissions depend on its role.
func (s *sandbox) kubeconfigFor(namespace string) []byte { return s.kubeconfigAt(s.address, namespace) }

func (s *sandbox) kubeconfigAt(address netip.AddrPort, namespace string) []byte {
	return fmt.Appendf(nil, kubeconfig, address, base64.StdEncoding.EncodeToString(s.authority.Certificate), s.token, namespace)
}

// accountDir is in the private directory, and holds the files of the in-cluster configuration.
const accountDir = "account"

// resolvConf is in the private directory.
const resolvConf = "resolv.conf"

// writeCredentials writes the kubeconfig and the in-cluster files of a controller in a namespace.
func (s *sandbox) writeCredentials(namespace string) error {
	s.kubeconfig = filepath.Join(s.private, "kubeconfig")
	account := filepath.Join(s.private, accountDir)
	if err := os.MkdirAll(account, 0o755); err != nil {
		return err
	}
	for path, text := range map[string]string{
		s.kubeconfig:                         string(s.kubeconfigFor(namespace)),
		filepath.Join(s.private, resolvConf): application.ResolvConf(namespace),
		filepath.Join(account, "token"):      s.token,
		filepath.Join(account, "namespace"):  namespace,
		filepath.Join(account, "ca.crt"):     string(s.authority.Certificate),
	} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// home returns the controller's HOME, which each run finds empty.
func (s *sandbox) home() string { return filepath.Join(s.private, "home") }

// environment returns the variables to add to the controller's environment, including given.
func (s *sandbox) environment(given map[string]string) []string {
	all := []string{"KUBECONFIG=" + s.kubeconfig, "HOME=" + s.home(), "GOGC=400"} // a short-lived Go program then collects less often
	if s.temporary != nil {
		all = append(all, "TMPDIR="+s.temporary.Path())
	}
	if s.hasAccount {
		host, port, _ := net.SplitHostPort(s.address.String())
		all = append(all, "KUBERNETES_SERVICE_HOST="+host, "KUBERNETES_SERVICE_PORT="+port, "KUBERNETES_SERVICE_PORT_HTTPS="+port)
	}
	for name, value := range given {
		all = append(all, name+"="+value)
	}
	return all
}
