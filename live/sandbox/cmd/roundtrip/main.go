// Command roundtrip checks that a real API server accepts objects under strict validation and
// returns them unchanged.
//
// It reads one JSON object per line from standard input, removes server-assigned fields, creates
// the object and writes its status. The exit code is 1 if any object is rejected or changed.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"reflect"
	"strings"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/apiserver/apiservertest"
)

type object = map[string]any

// paths are where the API has the kinds that the simulation stores. %s is the namespace.
var paths = map[string]string{
	"ConfigMap":      "/api/v1/namespaces/%s/configmaps",
	"LimitRange":     "/api/v1/namespaces/%s/limitranges",
	"Pod":            "/api/v1/namespaces/%s/pods",
	"ServiceAccount": "/api/v1/namespaces/%s/serviceaccounts",
	"Job":            "/apis/batch/v1/namespaces/%s/jobs",
	"Lease":          "/apis/coordination.k8s.io/v1/namespaces/%s/leases",
	"RuntimeClass":   "/apis/node.k8s.io/v1/runtimeclasses",
	"PriorityClass":  "/apis/scheduling.k8s.io/v1/priorityclasses",
}

// generated are labels of a Job's Pods that the server makes from the Job's name and UID.
var generated = []string{"controller-uid", "job-name", "batch.kubernetes.io/controller-uid", "batch.kubernetes.io/job-name"}

func main() {
	taken, err := takeAll(os.Stdin)
	if err != nil {
		fmt.Fprintln(os.Stderr, "roundtrip:", err)
		os.Exit(2)
	}
	if !taken {
		os.Exit(1)
	}
}

func takeAll(input io.Reader) (bool, error) {
	// The objects have already passed admission, and each is sent without its ServiceAccount.
	s, stop, err := apiservertest.Launch(apiserver.Options{Flags: []string{"--disable-admission-plugins=ServiceAccount"}})
	if err != nil {
		return false, err
	}
	defer stop()
	objects, err := read(input)
	if err != nil {
		return false, err
	}
	wrong, names := 0, map[string]bool{}
	for i, o := range objects {
		text, _ := json.Marshal(o)
		if problem := roundTrip(s, o, i, names); problem != "" {
			wrong++
			fmt.Printf("%s\n  %s\n", problem, text)
		}
	}
	fmt.Printf("%d objects, %d of them not taken as they are\n", len(objects), wrong)
	return wrong == 0 && len(objects) > 0, nil
}

// read returns the objects, those without a namespace first: Pods name classes that have to be there.
func read(input io.Reader) ([]object, error) {
	var classes, others []object
	for decoder := json.NewDecoder(input); ; {
		var o object
		if err := decoder.Decode(&o); err == io.EOF {
			return append(classes, others...), nil
		} else if err != nil {
			return nil, err
		}
		if _, has := o["metadata"].(object)["namespace"]; has {
			others = append(others, o)
		} else {
			classes = append(classes, o)
		}
	}
}

// roundTrip describes how an object was rejected or changed, if it was.
func roundTrip(s *apiserver.Server, sent object, number int, names map[string]bool) string {
	clean(sent)
	meta := sent["metadata"].(object)
	// Each has a place of its own, so that none finds its name taken.
	namespace, _ := meta["namespace"].(string)
	if namespace != "" {
		namespace = fmt.Sprintf("%s-%d", namespace, number)
		meta["namespace"] = namespace
		call(s, http.MethodPost, "/api/v1/namespaces", object{"metadata": object{"name": namespace}})
	} else if name := fmt.Sprint(sent["kind"], meta["name"]); names[name] {
		meta["name"] = fmt.Sprintf("%s-%d", meta["name"], number)
	} else {
		names[name] = true
	}
	path := paths[sent["kind"].(string)]
	if strings.Contains(path, "%s") {
		path = fmt.Sprintf(path, namespace)
	}
	stored, problem := call(s, http.MethodPost, path, sent)
	path += "/" + meta["name"].(string)
	if status, has := sent["status"]; has && problem == "" {
		stored["status"] = status
		_, problem = call(s, http.MethodPut, path+"/status", stored)
	}
	if problem != "" {
		return problem
	}
	read, problem := call(s, http.MethodGet, path, nil)
	if problem != "" {
		return problem
	}
	return difference(sent, read, "")
}

// clean leaves out what only the server sets.
func clean(o object) {
	meta := o["metadata"].(object)
	for _, field := range []string{"uid", "generation", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds"} {
		delete(meta, field)
	}
	if o["kind"] != "Job" {
		return
	}
	spec := o["spec"].(object)
	if spec["manualSelector"] == true {
		return // The selector is set manually.
	}
	delete(spec, "selector")
	labels := spec["template"].(object)["metadata"].(object)["labels"].(object)
	for _, label := range generated {
		delete(labels, label)
	}
}

func call(s *apiserver.Server, verb, path string, body object) (object, string) {
	text, _ := json.Marshal(body)
	request, _ := http.NewRequest(verb, apiserver.URL+path+"?fieldValidation=Strict", bytes.NewReader(text))
	request.Header.Set("Content-Type", "application/json")
	response, err := s.Client.Do(request)
	if err != nil {
		return nil, err.Error()
	}
	defer response.Body.Close()
	var decoded object
	if err := json.NewDecoder(response.Body).Decode(&decoded); err != nil {
		return nil, err.Error()
	}
	if response.StatusCode >= 300 {
		return nil, fmt.Sprintf("%s %s: %d %s", verb, path, response.StatusCode, decoded["message"])
	}
	return decoded, ""
}

// difference locates a value of sent that is missing or different in read. Added fields are
// allowed.
func difference(sent, read any, at string) string {
	switch sent := sent.(type) {
	case object:
		got, _ := read.(object)
		for name, value := range sent {
			if len(sent) > 0 && got[name] == nil && isEmpty(value) {
				continue // the server writes no empty values
			}
			if problem := difference(value, got[name], at+"."+name); problem != "" {
				return problem
			}
		}
		return ""
	case []any:
		got, _ := read.([]any)
		if len(got) != len(sent) {
			return fmt.Sprintf("%s came back as %v", at, read)
		}
		for i, value := range sent {
			if problem := difference(value, got[i], fmt.Sprintf("%s[%d]", at, i)); problem != "" {
				return problem
			}
		}
		return ""
	}
	if reflect.DeepEqual(sent, read) {
		return ""
	}
	return fmt.Sprintf("%s was %v and came back as %v", at, sent, read)
}

func isEmpty(value any) bool {
	switch value := value.(type) {
	case string:
		return value == ""
	case bool:
		return !value
	case float64:
		return value == 0
	case object:
		return len(value) == 0
	}
	return false
}
