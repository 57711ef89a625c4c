package sandbox

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"stopgap.dev/sandbox/internal/application"
	"stopgap.dev/sandbox/internal/isolate"
)

// open starts the proxy on two ports: HTTP for KUBECONFIG, and HTTPS for in-cluster configuration.
// On the host's network, other users can reach both, so they require the token.
func (s *sandbox) open() error {
	plain, secure := "127.0.0.1:0", "127.0.0.1:0"
	if s.isolated { // fixed ports keep snapshots comparable if a controller stores the address
		plain, secure = "127.0.0.1:16080", "127.0.0.1:16443"
	} else {
		s.proxy.Token = s.token
	}
	listener, web, err := s.proxy.Listen(plain)
	if err != nil {
		return err
	}
	s.address = listener.Addr().String()
	s.proxy.Address = s.address
	go web.Serve(listener)

	certificate, key, err := s.authority.Certify("kubernetes.default.svc", "kubernetes.default", "kubernetes")
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return err
	}
	listener, web, err = s.proxy.Listen(secure)
	if err != nil {
		return err
	}
	web.TLSConfig = &tls.Config{Certificates: []tls.Certificate{pair}}
	go web.ServeTLS(listener, "", "")
	s.secureAddress = listener.Addr().String()
	if err := s.writeCredentials("default"); err != nil {
		return err
	}
	s.hasAccount = s.isolated && isolate.MountServiceAccount(filepath.Join(s.private, "account"), s.private) == nil
	return nil
}

const kubeconfig = `apiVersion: v1
kind: Config
clusters: [{name: sandbox, cluster: {%s}}]
users: [{name: controller, user: {token: "%s"}}]
contexts: [{name: sandbox, context: {cluster: sandbox, user: controller, namespace: %q}}]
current-context: sandbox
`

// resolvConf is in the private directory. It is mounted only for app-stub.
const resolvConf = "resolv.conf"

// writeCredentials writes the kubeconfig and the in-cluster files of a controller in a namespace.
func (s *sandbox) writeCredentials(namespace string) error {
	s.kubeconfig = filepath.Join(s.private, "kubeconfig")
	account := filepath.Join(s.private, "account")
	if err := os.MkdirAll(account, 0o755); err != nil {
		return err
	}
	server := fmt.Sprintf(`server: "http://%s"`, s.address)
	if !s.isolated { // client-go sends a token only over TLS
		server = fmt.Sprintf(`server: "https://%s", certificate-authority: %q`, s.secureAddress, filepath.Join(account, "ca.crt"))
	}
	for path, text := range map[string]string{
		s.kubeconfig:                         fmt.Sprintf(kubeconfig, server, s.token, namespace),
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
	all := []string{"KUBECONFIG=" + s.kubeconfig, "HOME=" + s.home()}
	if s.temporary != nil {
		all = append(all, "TMPDIR="+s.temporary.Path())
	}
	if s.hasAccount {
		host, port, _ := net.SplitHostPort(s.secureAddress)
		all = append(all, "KUBERNETES_SERVICE_HOST="+host, "KUBERNETES_SERVICE_PORT="+port, "KUBERNETES_SERVICE_PORT_HTTPS="+port)
	}
	for name, value := range given {
		all = append(all, name+"="+value)
	}
	return all
}
