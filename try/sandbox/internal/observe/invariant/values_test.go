package invariant

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestAnUnmetExpectationNamesTheValuesThatItRead(t *testing.T) {
	app := objectOf("App", "Waiting")
	app.Object["status"] = map[string]any{"size": int64(4), "done": false}
	state := State{Objects: []*unstructured.Unstructured{app, objectOf("Secret", "password")}}
	for text, want := range map[string]string{
		`App: object.status.size == 4`:                           "",
		`App: object.status.size == 3`:                           "status.size is 4, expected 3",
		`App: 3 == object.status.size`:                           "status.size is 4",
		`App: object.status.size > 0 && object.phase == "Ready"`: `phase is "Waiting", expected "Ready"`,
		`App: object.status.done || object.status.size <= 3`: "status.done is false; " +
			"status.size is 4, expected at most 3",
		`App: object.phase.startsWith("R")`:              `phase is "Waiting"`,
		`App: has(object.status.url)`:                    "status.url is not set",
		`App: object.status.url == "a"`:                  "",
		`Absent: object.phase == "a"`:                    "",
		`objects.filter(o, o.kind == "App").size() == 3`: "found 1, expected 3",
		`Secret: object.phase == "a"`:                    "",
		`objects[1].phase == "a"`:                        "",
	} {
		all, err := Compile("expect", []string{text})
		if err != nil {
			t.Fatal(err)
		}
		if got := all[0].Explain(state).Values; got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
