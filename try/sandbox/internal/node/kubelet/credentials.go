package kubelet

import (
	"encoding/base64"
	"fmt"
	"net/netip"
)

// ServiceAccountDir is where in-cluster clients look for their credentials.
const ServiceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// Credentials lead a program to the API. All programs have the same token, because the proxy knows each
// program by its connection.
type Credentials struct {
	Address   netip.AddrPort
	Authority []byte // the CA certificate, in PEM
	Token     string
}

const kubeconfigFormat = `apiVersion: v1
kind: Config
clusters: [{name: sandbox, cluster: {server: "https://%s", certificate-authority-data: %q}}]
users: [{name: controller, user: {token: "%s"}}]
contexts: [{name: sandbox, context: {cluster: sandbox, user: controller, namespace: %q}}]
current-context: sandbox
`

// Kubeconfig returns the text of a kubeconfig with a default namespace.
func (c Credentials) Kubeconfig(namespace string) []byte {
	return fmt.Appendf(nil, kubeconfigFormat, c.Address, base64.StdEncoding.EncodeToString(c.Authority), c.Token, namespace)
}

// accountFiles returns the files of ServiceAccountDir by name.
func (c Credentials) accountFiles(namespace string) map[string][]byte {
	return map[string][]byte{"token": []byte(c.Token), "namespace": []byte(namespace), "ca.crt": c.Authority}
}

// serviceVariables returns the NAME=VALUE pairs of the in-cluster configuration.
func serviceVariables(api netip.AddrPort) []string {
	return []string{
		fmt.Sprint("KUBERNETES_SERVICE_HOST=", api.Addr()),
		fmt.Sprint("KUBERNETES_SERVICE_PORT=", api.Port()),
		fmt.Sprint("KUBERNETES_SERVICE_PORT_HTTPS=", api.Port()),
	}
}
