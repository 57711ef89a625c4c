package webhooks

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/cluster/pki"
	"stopgap.dev/sandbox/internal/testing/fake"
)

func TestAShippedCertificateIsKeptUnlessTheServerWouldRejectIt(t *testing.T) {
	const host = "hooks.system.svc"
	ours, err := pki.Derive("ours")
	fake.Check(t, err)
	theirs, err := pki.Derive("theirs")
	fake.Check(t, err)
	today, encode := time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC), base64.StdEncoding.EncodeToString
	for name, c := range map[string]struct {
		host, bundle            string
		now                     time.Time
		isReplaced, keepsBundle bool
	}{
		"with its authority":  {host: host, bundle: encode(theirs.Certificate), now: today, keepsBundle: true},
		"with a placeholder":  {host: host, bundle: "Cg==", now: today},
		"for a database":      {host: "db.system.svc", now: today},
		"expired":             {host: host, bundle: encode(theirs.Certificate), now: pki.EndOfValidity, isReplaced: true},
		"expired, no webhook": {host: "db.system.svc", now: pki.EndOfValidity},
	} {
		shipped, _, err := theirs.Certify(c.host)
		fake.Check(t, err)
		_, input := fake.Input(t, `bundle: "bundle.yaml" campaign {}`, map[string]string{"bundle.yaml": fmt.Sprintf(`
{apiVersion: v1, kind: Secret, metadata: {name: serving}, data: {tls.crt: %s}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: hooks},
 webhooks: [{clientConfig: {caBundle: %q, service: {namespace: system, name: hooks}}}]}`, encode(shipped), c.bundle)})
		s, err := Trust(input, ours, nil, c.now)
		fake.Check(t, err)
		if isReplaced := len(s.Invalid) > 0; isReplaced != c.isReplaced || len(input.Skipped) != len(s.Invalid) {
			t.Errorf("%s: got the invalid certificates %q and the notes %v, want isReplaced=%t", name, s.Invalid, input.Skipped, c.isReplaced)
		}
		bundle := serviceConfigs(input.Objects[1].Object)[0]["caBundle"]
		if keepsBundle := bundle == c.bundle; keepsBundle != c.keepsBundle {
			t.Errorf("%s: whether the caBundle is unchanged: got %t, want %t", name, keepsBundle, c.keepsBundle)
		}
		served := s.Certificate
		if c.host == host && !c.isReplaced {
			served = shipped
		}
		block, _ := pem.Decode(served)
		leaf, err := x509.ParseCertificate(block.Bytes)
		fake.Check(t, err)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(decoded(bundle))
		if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: host, CurrentTime: today}); err != nil {
			t.Errorf("%s: the caBundle rejects the certificate that is served: %v", name, err)
		}
	}
}
