// A controller for the tests of call stacks in proof_test.py. It reconciles the App "main" once, with the
// function that its argument names.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"
)

const (
	configMaps = "/api/v1/namespaces/shop/configmaps"
	app        = "/apis/example.dev/v1/namespaces/shop/apps/main"
)

// send returns the data of the ConfigMap in the response, and whether the object exists.
func send(method, path, body string) (data map[string]string, exists bool) {
	config, err := os.ReadFile(os.Getenv("KUBECONFIG"))
	check(err)
	server := regexp.MustCompile(`https://([^"]+)`).FindSubmatch(config)[1]
	request, err := http.NewRequest(method, "http://"+string(server)+path, strings.NewReader(body))
	check(err)
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := http.DefaultClient.Do(request)
	check(err)
	defer response.Body.Close()
	var object struct{ Data map[string]string }
	check(json.NewDecoder(response.Body).Decode(&object))
	return object.Data, response.StatusCode != http.StatusNotFound
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// appendUnless appends a word to a list, unless the list has the marker.
func appendUnless(marker, word string) {
	if data, _ := send(http.MethodGet, configMaps+"/list", ""); !strings.Contains(data["words"], marker) {
		send(http.MethodPatch, configMaps+"/list", fmt.Sprintf(`{"data": {"words": %q}}`, data["words"]+word))
	}
}

func guilty()   { appendUnless("omega", "alpha") }
func innocent() { appendUnless("omega", "omega") }

// createOnce creates a second object if it is interrupted.
func createOnce(name string) {
	if _, isDone := send(http.MethodGet, configMaps+"/"+name, ""); !isDone {
		send(http.MethodPost, configMaps, fmt.Sprintf(`{"metadata": {"generateName": "%s-"}}`, name))
		send(http.MethodPost, configMaps, fmt.Sprintf(`{"metadata": {"name": %q}}`, name))
	}
}

func backUp()  { createOnce("backup") }
func restore() { createOnce("restore") }

func main() {
	if os.Args[1] == "appends" {
		send(http.MethodPost, configMaps, `{"metadata": {"name": "list"}}`)
		guilty()
		innocent()
	} else {
		backUp()
		restore()
	}
	send(http.MethodPatch, app+"/status", `{"status": {"conditions": [{"type": "Ready", "status": "True"}]}}`)
	time.Sleep(1e6 * time.Hour)
}
