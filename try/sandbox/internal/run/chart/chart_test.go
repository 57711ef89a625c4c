//go:debug cryptocustomrand=1
package chart

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/discovery"

	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
	"stopgap.dev/sandbox/internal/run/decode"
	"stopgap.dev/sandbox/internal/tier"
)

const definition = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: tasks.example.dev}
spec: {group: example.dev, names: {kind: Task}, versions: [{name: v1, served: true}, {name: v0}]}
`

var installed = time.Date(2021, 2, 3, 4, 5, 6, 0, time.UTC)

// chartWith returns the options of a chart with a CRD and one template.
func chartWith(t *testing.T, template string) Options {
	t.Helper()
	root := t.TempDir()
	for name, text := range map[string]string{
		"Chart.yaml": "{apiVersion: v2, name: a, version: 1.0.0}", "crds/task.yaml": definition, "templates/a.yaml": template,
	} {
		os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o755)
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return Options{Path: root, Release: "a", Kubernetes: "1.34", Now: installed, Warnings: io.Discard}
}

// rendered returns the list at the key `data` of the chart's template.
func rendered(t *testing.T, o Options) []string {
	t.Helper()
	bundle, err := Render(o)
	if err != nil {
		t.Fatal(err)
	}
	values, problem := decode.Values(decode.Stream(bytes.NewReader(bundle)))
	var object struct{ Data []string }
	if problem != nil || json.Unmarshal(values[len(values)-1], &object) != nil {
		t.Fatalf("unexpected bundle: %s", bundle)
	}
	return object.Data
}

func listOf(expressions ...string) string {
	return "data:\n- {{ " + strings.Join(expressions, " | toString | toJson }}\n- {{ ") + " | toString | toJson }}\n"
}

func TestGeneratedValuesRepeatAndDifferFromEachOther(t *testing.T) {
	const dict = `(dict "a" 1 "b" 2 "c" 3 "d" 4 "e" 5 "f" 6 "g" 7 "h" 8 "i" 9)`
	expressions := []string{
		"randAlphaNum 20", "randAlphaNum 20", "randAscii 20", "randBytes 9", "randInt 0 1000000000", "uuidv4", `shuffle "abcdefghijkl"`,
		`encryptAES "a" "b"`, `htpasswd "a" "b"`, "now", "keys " + dict, "values " + dict,
		`genPrivateKey "ed25519"`, `genCA "a" 1`, `genSelfSignedCertWithKey "a" nil nil 1 (genPrivateKey "ecdsa")`,
	}
	o := chartWith(t, listOf(expressions...))
	first := rendered(t, o)
	for range 3 {
		for at, value := range rendered(t, o) {
			if value != first[at] || slices.Index(first, value) != at {
				t.Errorf("%s: got %q and then %q", expressions[at], first[at], value)
			}
		}
	}
}

func TestNoDateFunctionReadsTheRealClock(t *testing.T) {
	got := rendered(t, chartWith(t, listOf(`ago (dateModify "-1h" now)`, `date "2006-01-02" "a text"`, `htmlDate 86400`)))
	if want := []string{"1h0m0s", installed.Format(time.DateOnly), "1970-01-02"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestACertificateIsValidFromTheInstallOn(t *testing.T) {
	o := chartWith(t, `{{ $ca := genCAWithKey "ca" 9 (genPrivateKey "ecdsa") }}`+
		`{{ $own := genSignedCertWithKey "a" nil (list "a.svc") 2 $ca (genPrivateKey "ecdsa") }}`+listOf("$ca.Cert", "$own.Cert", "$own.Key"))
	for _, o.HasRealClock = range []bool{false, true} {
		texts := rendered(t, o)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(texts[0]))
		pair, err := tls.X509KeyPair([]byte(texts[1]), []byte(texts[2]))
		if err != nil {
			t.Fatal(err)
		}
		for hours, want := range map[time.Duration]bool{-1: o.HasRealClock, 0: true, 48: true, 49: o.HasRealClock} {
			_, err := pair.Leaf.Verify(x509.VerifyOptions{DNSName: "a.svc", Roots: roots, CurrentTime: installed.Add(hours * time.Hour)})
			if (err == nil) != want {
				t.Errorf("after %d hours, with a real clock %t: got the error %v", hours, o.HasRealClock, err)
			}
		}
	}
}

func TestAChartSeesOnlyTheAPIsOfTheServerAndTheCRDs(t *testing.T) {
	for version, wanted := range map[string]map[string]bool{
		"1.21": {"v1/Secret": true, "policy/v1beta1/PodDisruptionBudget": true, "autoscaling/v2": false},
		"1.24": {"policy/v1beta1/PodSecurityPolicy": true, "autoscaling/v2beta2": true},
		"1.34": {
			"policy/v1/PodDisruptionBudget": true, "policy/v1beta1": false, "extensions/v1beta1": false, "resource.k8s.io/v1beta2": false,
			"example.dev/v1/Task": true, "example.dev/v0": false,
		},
	} {
		for name, want := range wanted {
			o := chartWith(t, listOf(".Capabilities.APIVersions.Has "+strconv.Quote(name)))
			o.Kubernetes = version
			if got := rendered(t, o)[0]; got != strconv.FormatBool(want) {
				t.Errorf("%s has %s: got %s", version, name, got)
			}
		}
	}
}

func TestTheAPIsAreThoseThatARealServerLists(t *testing.T) {
	tier.Full(t)
	server := apiservertest.Start(t)
	_, lists, err := discovery.NewDiscoveryClientForConfigOrDie(server.Config).ServerGroupsAndResources()
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for _, list := range lists {
		for _, resource := range list.APIResources {
			want = append(want, list.GroupVersion, list.GroupVersion+"/"+resource.Kind)
		}
	}
	got, err := apiVersions("1."+strconv.Itoa(server.Minor), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.Concat(got, want) {
		if slices.Contains(got, name) != slices.Contains(want, name) {
			t.Errorf("%s: a chart sees it: %t", name, slices.Contains(got, name))
		}
	}
}

func TestOnlyAnEnabledSubchartIsMissed(t *testing.T) {
	o := chartWith(t, "data: [a]")
	metadata := `{apiVersion: v2, name: a, version: 1.0.0, dependencies: [
		{name: db, alias: store, version: 2.x, repository: "https://charts.example", condition: store.enabled}]}`
	if err := os.WriteFile(filepath.Join(o.Path, "Chart.yaml"), []byte(strings.ReplaceAll(metadata, "\t", " ")), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, isEnabled := range []bool{true, false} {
		var warnings strings.Builder
		o.Set, o.Warnings = []string{"store.enabled=" + strconv.FormatBool(isEnabled)}, &warnings
		rendered(t, o)
		if strings.Contains(warnings.String(), "skipped the subchart db;") != isEnabled {
			t.Errorf("enabled: %t, warnings: %q", isEnabled, &warnings)
		}
	}
}
