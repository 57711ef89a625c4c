//go:build garbage

package garbagetest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
)

type object = unstructured.Unstructured

const (
	finalizer = "example.dev/held"
	podSpec   = `{nodeName: a, terminationGracePeriodSeconds: 1, restartPolicy: Never,
		containers: [{name: a, image: a}]}`
)

var templates = map[string]string{
	"namespace": "{apiVersion: v1, kind: Namespace}",
	"default":   "{apiVersion: v1, kind: ServiceAccount}",
	"map":       "{apiVersion: v1, kind: ConfigMap}",
	"schema":    "{apiVersion: operator.ptah.run/v1alpha1, kind: PtahSchema}",
	"job":       "{apiVersion: batch/v1, kind: Job, spec: {template: {spec: " + podSpec + "}}}",
	"pod":       "{apiVersion: v1, kind: Pod, spec: " + podSpec + "}",
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// cluster is one namespace of either server.
type cluster interface {
	send(action string, o *object) (errorCode int)
	list() []*object
}

func find(c cluster, name string) *object {
	all := c.list()
	return all[slices.IndexFunc(all, func(o *object) bool { return o.GetName() == name })]
}

func newObject(namespace, name string) *object {
	o := &object{}
	must(0, yaml.Unmarshal([]byte(templates[strings.TrimRight(name, "0123456789")]), &o.Object))
	if name == "namespace" {
		namespace, name = "", namespace
	}
	o.SetNamespace(namespace)
	o.SetName(name)
	return o
}

// take takes a step, and returns its error code or 0.
func take(c cluster, namespace, step string) int {
	words := strings.Fields(step)
	action, o := words[0], newObject(namespace, words[1])
	if action == "release" {
		o = find(c, o.GetName())
		o.SetFinalizers(slices.DeleteFunc(o.GetFinalizers(), func(name string) bool { return name == finalizer }))
	}
	for _, word := range words[2:] {
		if word == "held" {
			o.SetFinalizers([]string{finalizer})
			continue
		}
		relation, name, _ := strings.Cut(word, "=")
		owner, blocks := find(c, name), relation == "blocks"
		o.SetOwnerReferences(append(o.GetOwnerReferences(), metav1.OwnerReference{
			APIVersion:         owner.GetAPIVersion(),
			Kind:               owner.GetKind(),
			Name:               name,
			UID:                owner.GetUID(),
			BlockOwnerDeletion: &blocks,
		}))
	}
	return c.send(action, o)
}

// describe returns the compared fields of each object.
func describe(c cluster) (lines []string) {
	for _, o := range c.list() {
		words := append([]string{o.GetName()}, slices.Sorted(slices.Values(o.GetFinalizers()))...)
		if o.GetDeletionTimestamp() != nil {
			words = append(words, "deleting")
		}
		if o.GetKind() == "PtahSchema" {
			words = append(words, fmt.Sprint("generation=", o.GetGeneration()))
		}
		for _, owner := range o.GetOwnerReferences() {
			words = append(words, "owner="+owner.Name)
		}
		lines = append(lines, strings.Join(words, " "))
	}
	slices.Sort(lines)
	return lines
}

type simulator struct {
	input   io.WriteCloser
	output  *json.Decoder
	objects []*object
}

func startSimulator(t *testing.T) *simulator {
	command := exec.Command(os.Getenv("COLLECT_GARBAGE"))
	command.Stderr = os.Stderr
	s := &simulator{input: must(command.StdinPipe()), output: json.NewDecoder(must(command.StdoutPipe()))}
	must(0, command.Start())
	t.Cleanup(func() {
		s.input.Close()
		command.Wait()
	})
	return s
}

func (s *simulator) list() []*object { return s.objects }

func (s *simulator) send(action string, o *object) int {
	must(fmt.Fprintln(s.input, action, o.GetKind(), string(must(json.Marshal(o)))))
	var response struct {
		Code  int
		Items []*object
	}
	if s.output.Decode(&response) != nil {
		return http.StatusBadGateway // The simulator has crashed, and printed the reason.
	}
	s.objects = response.Items
	return response.Code
}

type realCluster struct {
	server    *apiserver.Server
	namespace string
}

// installCRD defines a PtahSchema that needs no spec.
func installCRD(t *testing.T, server *apiserver.Server) {
	crd := &object{}
	must(0, yaml.Unmarshal([]byte(`
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ptahschemas.operator.ptah.run}
spec:
  group: operator.ptah.run
  scope: Namespaced
  names: {kind: PtahSchema, plural: ptahschemas}
  versions:
  - {name: v1alpha1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
`), &crd.Object))
	if code := (&realCluster{server: server}).send("create", crd); code != 0 {
		t.Fatalf("creating the CRD: got the code %d, want success", code)
	}
	must(0, server.Sync())
}

func collection(o *object) string {
	path := "/apis/" + o.GetAPIVersion()
	if o.GetAPIVersion() == "v1" {
		path = "/api/v1"
	}
	if o.GetNamespace() != "" {
		path += "/namespaces/" + o.GetNamespace()
	}
	return path + "/" + strings.ToLower(o.GetKind()) + "s"
}

func (c *realCluster) list() (all []*object) {
	for name := range templates {
		if name == "namespace" {
			continue
		}
		_, body, err := c.server.Request("GET", collection(newObject(c.namespace, name)), "", nil)
		var listed unstructured.UnstructuredList
		must(0, listed.UnmarshalJSON(must(body, err)))
		for _, o := range listed.Items {
			all = append(all, &o)
		}
	}
	return all
}

func (c *realCluster) send(action string, o *object) int {
	method, path, body := "DELETE", collection(o)+"/"+o.GetName(), o.Object
	switch action {
	case "create":
		method, path = "POST", collection(o)
	case "release":
		method = "PUT"
	case "stop":
		body = map[string]any{"gracePeriodSeconds": 0}
	default:
		body = map[string]any{"propagationPolicy": action}
	}
	code, _, err := c.server.Request(method, path, "application/json", must(json.Marshal(body)))
	if must(code, err) < http.StatusBadRequest {
		return 0
	}
	return code
}
