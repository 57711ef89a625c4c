// Command record sends random writes for a custom resource to a real API server and prints the
// results for tools/testing/api_recording. For the format, see
// docs/internals/design.md#conformance-tests.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
)

type object = map[string]any

const (
	group      = "operator.ptah.run"
	otherUID   = "00000000-0000-0000-0000-000000000000"
	definition = `{"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "ptahschemas.operator.ptah.run"},
"spec": {"group": "operator.ptah.run", "scope": "Namespaced", "names": {"kind": "PtahSchema", "plural": "ptahschemas"},
"versions": [{"name": "v1alpha1", "served": true, "storage": true, "subresources": {"status": {}}, "schema": {"openAPIV3Schema": {"type": "object",
"properties": {"spec": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}, "status": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}}}]}}`
)

var (
	columns = []string{"sequence", "verb", "subresource", "name", "label", "finalizers", "owners", "interval", "suspend", "phase", "version", "uid", "special",
		"code", "reason", "message", "moved", "after.generation", "after.label", "after.finalizers", "after.owners", "after.interval", "after.suspend", "after.phase", "after.deleting"}
	finalizers = []string{"operator.ptah.run/active-operation", "example.dev/other"}
	masked     = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
)

func main() {
	if err := record(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "record:", err)
		os.Exit(2)
	}
}

func record(words []string) error {
	var numbers [3]int
	if len(words) != len(numbers) {
		return fmt.Errorf("expected SEED SEQUENCES WRITES")
	}
	for i, word := range words {
		var err error
		if numbers[i], err = strconv.Atoi(word); err != nil {
			return err
		}
	}
	s, stop, err := apiservertest.Launch(apiserver.Options{})
	if err != nil {
		return err
	}
	defer stop()
	r := &recorder{server: s}
	if err := r.define(); err != nil {
		return err
	}
	fmt.Println(strings.Join(columns, "\t"))
	for i := range numbers[1] {
		r.sequence = strconv.Itoa(numbers[0] + i)
		r.call(http.MethodPost, "/api/v1/namespaces", "application/json", object{"metadata": object{"name": "s" + r.sequence}})
		r.random = rand.New(rand.NewSource(int64(numbers[0] + i)))
		for range numbers[2] {
			r.write()
		}
	}
	return nil
}

type recorder struct {
	server   *apiserver.Server
	random   *rand.Rand
	sequence string
}

func (r *recorder) define() error {
	var crd object
	if err := json.Unmarshal([]byte(definition), &crd); err != nil {
		return err
	}
	r.call(http.MethodPost, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "application/json", crd)
	for range 1000 {
		if code, _ := r.call(http.MethodGet, "/apis/"+group+"/v1alpha1/ptahschemas", "", nil); code == http.StatusOK {
			return nil
		}
		time.Sleep(10 * time.Millisecond)
	}
	return fmt.Errorf("the custom resource is not served")
}

// pick returns one of the words; one that is there twice comes twice as often.
func (r *recorder) pick(words ...string) string { return words[r.random.Intn(len(words))] }

// write sends one random request and prints it with all that came of it.
func (r *recorder) write() {
	verb := r.pick("create", "create", "update", "update", "patch", "patch", "delete")
	row := object{"verb": verb, "subresource": "", "name": r.pick("a", "a", "b"), "label": r.pick("", "1", "2"), "finalizers": r.pick("0", "1", "2", "3"),
		"owners": r.pick("0", "0", "0", "1", "1", "2"), "interval": r.pick("10s", "20s"), "suspend": r.pick("0", "1"), "phase": r.pick("", "Pending", "Applying"),
		"version": r.pick("none", "current", "current", "stale"), "uid": r.pick("none", "current", "current", "other"), "special": ""}
	if verb == "update" || verb == "patch" {
		row["subresource"] = r.pick("", "status")
	}
	if verb != "delete" && r.random.Intn(5) == 0 {
		row["special"] = r.pick("generation", "creation", "deletion", "name")
		if verb == "create" && row["special"] == "name" {
			row["special"] = ""
		}
	}
	all := "/apis/" + group + "/v1alpha1/namespaces/s" + r.sequence + "/ptahschemas"
	one := all + "/" + row["name"].(string)
	_, before := r.call(http.MethodGet, one, "", nil)
	if text(before, "metadata", "uid") == "" { // there is no current one
		for _, column := range []string{"version", "uid"} {
			if row[column] == "current" {
				row[column] = "none"
			}
		}
	}
	code, decoded := r.send(row, before, all, one)
	_, after := r.call(http.MethodGet, one, "", nil)
	row["sequence"], row["code"] = r.sequence, code
	if code >= 300 {
		row["reason"] = text(decoded, "reason")
		row["message"] = masked.ReplaceAllString(text(decoded, "message"), "<uid>")
	}
	row["moved"] = bit(text(before, "metadata", "resourceVersion") != text(after, "metadata", "resourceVersion"))
	r.addStored(after, row)
	cells := []string{}
	for _, column := range columns {
		cell := row[column]
		if cell == nil {
			cell = ""
		}
		cells = append(cells, fmt.Sprint(cell))
	}
	fmt.Println(strings.Join(cells, "\t"))
}

func (r *recorder) send(row, before object, all, one string) (int, object) {
	meta := object{}
	current, _ := strconv.Atoi(text(before, "metadata", "resourceVersion"))
	switch row["version"] {
	case "current":
		meta["resourceVersion"] = strconv.Itoa(current)
	case "stale":
		meta["resourceVersion"] = strconv.Itoa(max(current-1, 1))
	}
	switch row["uid"] {
	case "current":
		meta["uid"] = text(before, "metadata", "uid")
	case "other":
		meta["uid"] = otherUID
	}
	if row["verb"] == "delete" {
		return r.call(http.MethodDelete, one, "application/json", object{"apiVersion": "v1", "kind": "DeleteOptions", "preconditions": meta})
	}
	body := r.body(row, before, meta)
	if row["subresource"] == "status" {
		one += "/status"
	}
	switch row["verb"] {
	case "create":
		return r.call(http.MethodPost, all, "application/json", body)
	case "update":
		return r.call(http.MethodPut, one, "application/json", withoutNulls(body))
	}
	return r.call(http.MethodPatch, one, "application/merge-patch+json", body)
}

func (r *recorder) body(row, before, meta object) object {
	meta["name"] = row["name"]
	meta["labels"] = nil
	meta["finalizers"] = nil
	meta["ownerReferences"] = nil
	if row["label"] != "" {
		meta["labels"] = object{"label": row["label"]}
	}
	held := []any{}
	bits, _ := strconv.Atoi(row["finalizers"].(string))
	for i, finalizer := range finalizers {
		if bits>>i&1 == 1 {
			held = append(held, finalizer)
		}
	}
	if len(held) > 0 {
		meta["finalizers"] = held
	}
	owners := []any{}
	count, _ := strconv.Atoi(row["owners"].(string))
	for i := range count {
		name := fmt.Sprint("o", i)
		owners = append(owners, object{"apiVersion": "v1", "kind": "ConfigMap", "name": name, "uid": name, "controller": true})
	}
	if count > 0 {
		meta["ownerReferences"] = owners
	}
	switch row["special"] {
	case "generation":
		meta["generation"] = 77
	case "creation":
		meta["creationTimestamp"] = "2020-01-01T00:00:00Z"
	case "name":
		meta["name"] = "other"
	case "deletion":
		meta["deletionTimestamp"] = nil
		if text(before, "metadata", "deletionTimestamp") == "" {
			meta["deletionTimestamp"] = "2026-01-01T00:00:00Z"
		}
	}
	body := object{"apiVersion": group + "/v1alpha1", "kind": "PtahSchema", "metadata": meta, "status": nil,
		"spec": object{"interval": row["interval"], "suspend": row["suspend"] == "1"}}
	if row["phase"] != "" {
		body["status"] = object{"phase": row["phase"]}
	}
	if row["verb"] == "create" {
		return withoutNulls(body)
	}
	return body
}

// addStored adds the stored object's fields to row.
func (r *recorder) addStored(after, row object) {
	if text(after, "metadata", "uid") == "" {
		return
	}
	meta := after["metadata"].(object)
	bits := 0
	held, _ := meta["finalizers"].([]any)
	for _, one := range held {
		for i, finalizer := range finalizers {
			if one == finalizer {
				bits |= 1 << i
			}
		}
	}
	owners, _ := meta["ownerReferences"].([]any)
	spec := after["spec"].(object)
	row["after.generation"] = meta["generation"]
	row["after.label"] = text(after, "metadata", "labels", "label")
	row["after.finalizers"] = bits
	row["after.owners"] = len(owners)
	row["after.interval"] = spec["interval"]
	row["after.suspend"] = bit(spec["suspend"] == true)
	row["after.phase"] = text(after, "status", "phase")
	row["after.deleting"] = bit(meta["deletionTimestamp"] != nil)
}

func (r *recorder) call(verb, path, kind string, body object) (int, object) {
	sent, _ := json.Marshal(body)
	request, _ := http.NewRequest(verb, apiserver.URL+path, bytes.NewReader(sent))
	request.Header.Set("Content-Type", kind)
	response, err := r.server.Client.Do(request)
	if err != nil {
		return 0, object{"message": err.Error()}
	}
	defer response.Body.Close()
	var decoded object
	json.NewDecoder(response.Body).Decode(&decoded)
	return response.StatusCode, decoded
}

func withoutNulls(o object) object {
	kept := object{}
	for name, value := range o {
		if inner, is := value.(object); is {
			value = withoutNulls(inner)
		}
		if value != nil {
			kept[name] = value
		}
	}
	return kept
}

func text(o object, path ...string) string {
	for _, name := range path[:len(path)-1] {
		o, _ = o[name].(object)
	}
	value, _ := o[path[len(path)-1]].(string)
	return value
}

func bit(is bool) string {
	if is {
		return "1"
	}
	return "0"
}
