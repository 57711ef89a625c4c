package webhooks

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/pki"
	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/node/replicas"
	"stopgap.dev/sandbox/internal/run/manifest"
	"stopgap.dev/sandbox/internal/testing/fake"
)

// operator returns a Deployment, its Service and a webhook, all with the same name.
func operator(name string, port int) string {
	return fmt.Sprintf(`
apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s, namespace: system}
spec:
  template:
    metadata: {labels: {app: %[1]s}}
    spec: {containers: [{ports: [{name: %[1]s, containerPort: %[2]d}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: %[1]s, namespace: system}
spec: {selector: {app: %[1]s}, ports: [{port: 443, targetPort: %[1]s}]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: %[1]s}
webhooks: [{clientConfig: {service: {namespace: system, name: %[1]s}}}]
---`, name, port)
}

func readBundle(t *testing.T) *manifest.Input {
	_, input := fake.Input(t, `bundle: "bundle.yaml" campaign {steps {apply: "later.yaml"}}`,
		map[string]string{
			"bundle.yaml": operator("first", 8001) + operator("second", 8002),
			"later.yaml":  operator("later", 8003),
		})
	return input
}

func TestWebhooksTrustACertificateForAllTheirServices(t *testing.T) {
	input := readBundle(t)
	authority, err := pki.Derive("test")
	fake.Check(t, err)
	s, err := Trust(input, authority, nil, time.Now())
	fake.Check(t, err)
	block, _ := pem.Decode(s.Certificate)
	certificate, err := x509.ParseCertificate(block.Bytes)
	fake.Check(t, err)
	for _, name := range []string{"first.system.svc", "second.system.svc", "later.system.svc"} {
		fake.Check(t, certificate.VerifyHostname(name))
	}
	if config := serviceConfigs(input.Objects[1].Object)[0]; config["caBundle"] == nil {
		t.Errorf("clientConfig: got %v, want a caBundle in it", config)
	}
	if want := []int64{8001, 8002}; !slices.Equal(s.ports, want) {
		t.Errorf("ports that set-up waits for: got %v, want %v", s.ports, want)
	}
	stored := []*unstructured.Unstructured{fake.Object(`
kind: Service
metadata: {name: first, namespace: system}
spec: {ports: [{port: 443}]}`)}
	for name, want := range map[string]uint16{"first": 443, "second": 8002, "unknown": defaultTargetPort} {
		service := apiserver.Service{Namespace: "system", Name: name, Port: 443}
		if got := s.TargetPort(stored, service); got != want {
			t.Errorf("target port of the Service %s: got %d, want %d", name, got, want)
		}
	}
}

func TestConversionWebhooksAreFoundInBothVersionsOfACRD(t *testing.T) {
	for conversion, want := range map[string]int{
		"{webhook: {clientConfig: {service: {name: a}}}}": 1,
		"{webhookClientConfig: {service: {name: a}}}":     1,
		"{webhook: {clientConfig: {url: a}}}":             0,
	} {
		crd := fake.Object("{kind: CustomResourceDefinition, spec: {conversion: %s}}", conversion)
		if got := serviceConfigs(crd); len(got) != want {
			t.Errorf("Service configurations in %s: got %v, want %d", conversion, got, want)
		}
	}
}

func TestOnlyTheWebhookOfAnIdleDeploymentIsSkipped(t *testing.T) {
	input := readBundle(t)
	SkipUnserved(input, input.Deployments[1:])
	var kept []string
	for _, m := range input.Objects {
		kept = append(kept, m.Title())
	}
	want := []string{"Service/first", "ValidatingWebhookConfiguration/first", "Service/second"}
	if !slices.Equal(kept, want) {
		t.Errorf("kept objects: got %q, want %q", kept, want)
	}
}

// controller implements Controller and Pods.
type controller struct {
	process  fake.Process
	elapsed  time.Duration
	listens  func() bool
	starts   int
	restarts int
	ends     int
}

func (c *controller) Settle() bool            { return true }
func (c *controller) FireShortTimer() bool    { return false }
func (c *controller) Advance(d time.Duration) { c.elapsed += d }
func (c *controller) Elapsed() time.Duration  { return c.elapsed }
func (c *controller) ListensAt(int64) bool    { return c.listens() }
func (c *controller) InitNote() string        { return "a note" }

func (c *controller) Mounts(_, _, name string) bool { return name == "mounted" }

func (c *controller) Replica() *replicas.Replica {
	return &replicas.Replica{Process: &c.process, Output: &process.Tail{}}
}

func (c *controller) Restart() {
	c.restarts++
	c.process.HasExited = false
}

func (c *controller) End(err error) error {
	c.ends++
	return err
}

func (c *controller) start() (Controller, error) {
	c.starts++
	c.elapsed = 0
	return c, nil
}

func newBootstrap(c *controller) *Bootstrap {
	return NewBootstrap(&Services{ports: []int64{9443}, namespaces: []string{"system"}}, c, 15*time.Minute)
}

func succeed() error { return nil }

func TestAControllerMayInstallItsCertificateOnlyInASecondAttemptAndBeforeTheFirstObject(t *testing.T) {
	c := &controller{}
	b := newBootstrap(c)
	c.listens = func() bool {
		if b.Permits("secrets", "shop", "password") {
			t.Error("Permits for an unmounted Secret of another namespace: got true, want false")
		}
		if b.Permits("configmaps", "system", "a") {
			t.Error("Permits for a ConfigMap: got true, want false")
		}
		return b.Permits("secrets", "system", "a") &&
			b.Permits("secrets", "shop", "mounted") &&
			b.Permits("mutatingwebhookconfigurations", "", "a")
	}
	attempts := 0
	request := func() error {
		if b.Permits("secrets", "system", "a") {
			t.Error("Permits during a request: got true, want false")
		}
		attempts++
		if attempts < 3 {
			return UnavailableError("not yet")
		}
		return nil
	}
	fake.Check(t, b.Admit(c.start, []Request{request}))
	if c.starts != 2 || c.ends != 2 {
		t.Errorf("controller: got %d starts and %d ends, want 2 of each", c.starts, c.ends)
	}
	if b.Permits("secrets", "system", "a") {
		t.Error("Permits after Admit: got true, want false")
	}
}

func TestAControllerWithoutItsOwnCertificateGetsOneAttempt(t *testing.T) {
	c := &controller{listens: func() bool { return true }}
	request := func() error { return UnavailableError("a.yaml:1: no webhook") }
	err := newBootstrap(c).Admit(c.start, []Request{request})
	fake.CheckInputError(t, err, "a.yaml:1: no webhook")
	if c.starts != 1 || c.ends != 1 {
		t.Errorf("controller: got %d starts and %d ends, want 1 of each", c.starts, c.ends)
	}
}

func TestAControllerThatNeverListensIsReported(t *testing.T) {
	c := &controller{listens: func() bool { return false }}
	fake.CheckInputError(t, newBootstrap(c).Admit(c.start, []Request{succeed}),
		"at port 9443, the targetPort of its Service: it still does not listen there after 1h")
}

func TestAControllerMayExitOnceBeforeItListens(t *testing.T) {
	for exits, isServed := range map[int]bool{1: true, 2: false} {
		c := &controller{}
		c.listens = func() bool {
			c.process.HasExited = c.restarts < exits
			return !c.process.HasExited
		}
		err := newBootstrap(c).Admit(c.start, []Request{succeed})
		if isServed {
			fake.Check(t, err)
		} else {
			fake.CheckInputError(t, err, "it exited with code 1; a note")
		}
	}
}
