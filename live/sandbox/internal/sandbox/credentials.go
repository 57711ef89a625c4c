package sandbox

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"

	"stopgap.dev/sandbox/internal/isolate"
)

// authority is this sandbox's certificate authority. Its key exists only in memory.
type authority struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
	text        []byte // PEM
}

func newAuthority() (*authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	about := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "sandbox"},
		NotBefore: time.Now().AddDate(-1, 0, 0), NotAfter: time.Now().AddDate(10, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}
	der, err := x509.CreateCertificate(rand.Reader, about, about, key.Public(), key)
	if err != nil {
		return nil, err
	}
	about, err = x509.ParseCertificate(der)
	return &authority{about, key, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})}, err
}

// certify returns a PEM certificate and key that are valid for loopback and for names.
func (a *authority) certify(names ...string) (certificate, key []byte, err error) {
	own, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	about := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: names[0]},
		NotBefore: a.certificate.NotBefore, NotAfter: a.certificate.NotAfter,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		DNSNames: append(names, "localhost"), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
	}
	der, err := x509.CreateCertificate(rand.Reader, about, a.certificate, own.Public(), a.key)
	if err != nil {
		return nil, nil, err
	}
	secret, err := x509.MarshalECPrivateKey(own)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: secret}), err
}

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

	certificate, key, err := s.authority.certify("kubernetes.default.svc", "kubernetes.default", "kubernetes")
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
	if !s.isolated {
		s.ports = map[int]bool{portOf(s.address): true, portOf(s.secureAddress): true}
	}
	return s.writeFiles()
}

func portOf(address string) int {
	resolved, _ := net.ResolveTCPAddr("tcp", address)
	return resolved.Port
}

const kubeconfig = `apiVersion: v1
kind: Config
clusters: [{name: sandbox, cluster: {%s}}]
users: [{name: admin, user: {token: "%s"}}]
contexts: [{name: sandbox, context: {cluster: sandbox, user: admin, namespace: default}}]
current-context: sandbox
`

func (s *sandbox) writeFiles() error {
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
		s.kubeconfig:                        fmt.Sprintf(kubeconfig, server, s.token),
		filepath.Join(account, "token"):     s.token,
		filepath.Join(account, "namespace"): "default",
		filepath.Join(account, "ca.crt"):    string(s.authority.text),
	} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	s.hasAccount = s.isolated && isolate.MountServiceAccount(account, s.private) == nil
	certificate, key, err := s.authority.certify("webhook-service")
	if err != nil {
		return err
	}
	s.temporary, err = isolate.NewTempDir(filepath.Join(s.private, "tmp"), s.isolated, certificate, key)
	return err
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
