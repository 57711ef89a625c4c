package webhooks

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// shippedCertificate is the tls.crt of a Secret among the inputs.
type shippedCertificate struct {
	secret string // KIND/NAME
	text   string
	leaf   *x509.Certificate
}

// shippedIn omits the Secrets that hold no certificate.
func shippedIn(inputs []*unstructured.Unstructured) (all []shippedCertificate) {
	for _, o := range inputs {
		if o.GetKind() != "Secret" {
			continue
		}
		text, isPlain := fieldOf(o.Object, "stringData", core.TLSCertKey).(string)
		if !isPlain {
			text = string(decoded(fieldOf(o.Object, "data", core.TLSCertKey)))
		}
		block, _ := pem.Decode([]byte(text))
		if block == nil {
			continue
		}
		if leaf, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, shippedCertificate{secret: "Secret/" + o.GetName(), text: text, leaf: leaf})
		}
	}
	return all
}

// decoded returns nil unless a field is in base64.
func decoded(field any) []byte {
	text, _ := field.(string)
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil
	}
	return data
}

func (c shippedCertificate) isFor(host string) bool { return c.leaf.VerifyHostname(host) == nil }

func (c shippedCertificate) isValidAt(now time.Time) bool {
	return !now.Before(c.leaf.NotBefore) && now.Before(c.leaf.NotAfter)
}

// trust completes the caBundle of a webhook, unless that accepts a certificate that the inputs provide for
// its host. The bundle then accepts those, and the ones that the authority issues.
func trust(config map[string]any, host string, shipped []shippedCertificate, authority []byte, now time.Time) {
	bundle, roots := decoded(config["caBundle"]), x509.NewCertPool()
	if isPlaceholder := !roots.AppendCertsFromPEM(bundle); isPlaceholder {
		bundle = nil
	}
	for _, c := range shipped {
		if !c.isFor(host) || !c.isValidAt(now) {
			continue
		}
		chain := x509.NewCertPool()
		chain.AppendCertsFromPEM([]byte(c.text))
		if _, err := c.leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: chain, CurrentTime: now}); err == nil {
			return
		}
		bundle = slices.Concat(endingInNewline(bundle), []byte(c.text))
	}
	config["caBundle"] = base64.StdEncoding.EncodeToString(slices.Concat(endingInNewline(bundle), authority))
}

func endingInNewline(text []byte) []byte {
	if len(text) == 0 || text[len(text)-1] == '\n' {
		return text
	}
	return append(text, '\n')
}
