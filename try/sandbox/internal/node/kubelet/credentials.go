package kubelet

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"net/netip"
	"slices"

	"stopgap.dev/sandbox/internal/cluster/pki"
)

// ServiceAccountDir is where in-cluster clients look for their credentials.
const ServiceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// Credentials lead a program to the API. All programs without a stored Pod have the same token, because the
// proxy knows each program by its connection.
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

func (p *pod) accountName() string { return cmp.Or(p.spec.Spec.ServiceAccountName, "default") }

// token returns the Pod's token for an audience. It is never renewed, and is the same in each run.
func (p *pod) token(audience string) string {
	if token, isIssued := p.tokens[audience]; isIssued {
		return token
	}
	k := p.kubelet
	binding := pki.Binding{
		Namespace: p.spec.Namespace,
		Node:      k.referenceTo("Node", "", p.spec.Spec.NodeName),
		Pod:       pki.Reference{Name: p.spec.Name, UID: string(p.spec.UID)},
		Account:   k.referenceTo("ServiceAccount", p.spec.Namespace, p.accountName()),
	}
	if p.tokens == nil {
		p.tokens = map[string]string{}
	}
	p.tokens[audience] = k.Authority.PodToken(binding, audience, p.spec.CreationTimestamp.Time)
	return p.tokens[audience]
}

// referenceTo finds an object of the core group. The result has no UID if there is none.
func (k *Kubelet) referenceTo(kind, namespace, name string) pki.Reference {
	for _, o := range slices.Concat(k.Store.Objects(), k.Store.Hidden()) {
		if o.GetKind() == kind && o.GetAPIVersion() == "v1" && o.GetNamespace() == namespace && o.GetName() == name {
			return pki.Reference{Name: name, UID: string(o.GetUID())}
		}
	}
	return pki.Reference{Name: name}
}
