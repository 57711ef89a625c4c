// Command roundtrip shows how a real API server stores objects.
//
//	roundtrip [KUBE-APISERVER FLAG...]
//
// It reads JSON objects from standard input. It creates each under strict validation, with its
// namespace, and writes its status. It prints one line for each: the stored object, or the Status
// of the rejection.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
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

func main() {
	if err := storeAll(json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)); err != io.EOF {
		fmt.Fprintln(os.Stderr, "roundtrip:", err)
		os.Exit(2)
	}
}

// storeAll returns io.EOF after the last object.
func storeAll(input *json.Decoder, output *json.Encoder) error {
	s, stop, err := apiservertest.Launch(apiserver.Options{Flags: os.Args[1:]})
	if err != nil {
		return err
	}
	defer stop()
	for {
		var sent object
		if err := input.Decode(&sent); err != nil {
			return err
		}
		stored, err := store(s, sent)
		if err != nil {
			return err
		}
		if err := output.Encode(stored); err != nil {
			return err
		}
	}
}

func store(s *apiserver.Server, sent object) (object, error) {
	meta, path := sent["metadata"].(object), paths[sent["kind"].(string)]
	if namespace, has := meta["namespace"]; has {
		path = fmt.Sprintf(path, namespace)
		if _, err := call(s, http.MethodPost, "/api/v1/namespaces", object{"metadata": object{"name": namespace}}); err != nil {
			return nil, err
		}
	}
	stored, err := call(s, http.MethodPost, path, sent)
	// Admission plugins must see this object when the next one arrives.
	s.SyncKeys([]string{path[strings.LastIndex(path, "/")+1:]})
	if err != nil || stored["kind"] == "Status" || sent["status"] == nil {
		return stored, err
	}
	stored["status"] = sent["status"]
	return call(s, http.MethodPut, fmt.Sprintf("%s/%s/status", path, meta["name"]), stored)
}

func call(s *apiserver.Server, verb, path string, body object) (object, error) {
	text, _ := json.Marshal(body)
	request, _ := http.NewRequest(verb, apiserver.URL+path+"?fieldValidation=Strict", bytes.NewReader(text))
	request.Header.Set("Content-Type", "application/json")
	response, err := s.Client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var decoded object
	err = json.NewDecoder(response.Body).Decode(&decoded)
	return decoded, err
}
