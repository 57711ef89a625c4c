package health

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/protocol"
)

func TestOnlyUnresolvedErrorsAreReported(t *testing.T) {
	log := func(format string) func(*Errors) {
		n := 0
		return func(e *Errors) { n++; e.Logged(fmt.Sprintf(format, n)) }
	}
	write := func(verb, kind string, code int32) func(*Errors) {
		return func(e *Errors) { e.Wrote(&protocol.WriteRecord{Verb: verb, Kind: kind, Code: code}, code < 400) }
	}
	access := func(a Access) func(*Errors) { return func(e *Errors) { e.Accessed(a) } }
	events := map[string]func(*Errors){
		"panic": log("E0101 %d Observed a panic"), "error": log(`{"level":"error","id":"a%d"}`), "info": log("INFO %d no error, no panic"),
		"conflict": log("%d\tERROR\tthe object has been modified"), "nokind": log("ERROR %d no matches for kind"),
		"200": write("update", "Job", 200), "403": write("update", "Job", 403), "404": write("delete", "Job", 404), "409": write("create", "Pod", 409),
		"badpod": write("create", "Pod", 422), "pod": write("create", "Pod", 201), "exit": (*Errors).Failed,
		"probe": access(Access{}), "watch": access(Access{Needed: true}), "served": access(Access{Served: true}),
		"resync": func(e *Errors) { e.Advance(time.Minute); e.Accessed(Access{}) }, "beat": (*Errors).Repeated,
		"delete": func(e *Errors) { e.Wrote(&protocol.WriteRecord{By: protocol.WriteRecord_USER, Verb: "delete"}, true) },
	}
	for script, want := range map[string]string{
		"panic 200":                         "panicked",
		"info info info":                    "",
		"error error":                       "",
		"error error 200 error":             "keeps logging",
		"error error error 200":             "",
		"error error error delete 200":      "keeps logging",
		"conflict conflict conflict":        "",
		"403 403 403":                       "cannot update Job",
		"403 403 403 200":                   "",
		"404 404 404 409 409 409":           "",
		"badpod 200":                        "cannot create Pod",
		"badpod pod":                        "",
		"probe probe probe 200 probe probe": "",
		"probe probe probe probe probe":     "not served",
		"watch 200":                         "not served",
		"watch served":                      "",
		"nokind":                            "",
		"nokind exit":                       "not served",

		"200 resync resync resync resync resync": "",
		"resync resync resync resync resync":     "not served",
		"200 probe probe probe probe probe":      "not served",
		"error error error beat":                 "keeps logging",

		"conflict conflict conflict conflict conflict":      "keeps logging",
		"conflict conflict conflict beat conflict conflict": "",
	} {
		e := NewErrors()
		for _, name := range strings.Fields(script) {
			events[name](e)
			e.Advance(100 * time.Millisecond)
		}
		if got := strings.Trim(fmt.Sprint(e.Problems()), "[]"); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

func TestTheCauseOfALongLineIsQuoted(t *testing.T) {
	context := strings.Repeat("x", lineBytesMax)
	for _, line := range []string{
		`{"level":"error","object":"%s","error":"no \"db\"","stacktrace":"main"}`,
		"ERROR\tReconciler error\t" + `{"object": "%s", "error": "no \"db\""}`,
		`E0101 "Reconciler error" object="%s" err="no \"db\""`,
	} {
		e := NewErrors()
		for range repeats {
			e.Logged(fmt.Sprintf(line, context))
		}
		if text := e.Problems()[0].Text; !strings.Contains(text, `an error: no "db"; `) || strings.Contains(text, "\t") {
			t.Errorf("%s: got %q", line, text)
		}
	}
}

// A script lists the conditions at each idle point. "-" marks a point that follows a deletion.
func TestReadinessAcrossTheWorkload(t *testing.T) {
	for script, isUnready := range map[string]bool{
		"none": false, "Paused=False": false, "Ready=Unknown": true, "Failed=True": true, "Synced=False": true,
		"Ready=True,Synced=False": false, "Ready=False,Complete=True": false,
		"Ready=False Ready=True": false, "Ready=True Ready=False": true,
		"Ready=False -gone": true, "Ready=True -Ready=False -gone": false,
	} {
		r := NewReadiness()
		for _, point := range strings.Fields(script) {
			point, afterDeletion := strings.CutPrefix(point, "-")
			conditions := []any{}
			for _, text := range strings.Split(point, ",") {
				if kind, status, ok := strings.Cut(text, "="); ok {
					conditions = append(conditions, map[string]any{"type": kind, "status": status})
				}
			}
			objects := []*unstructured.Unstructured{{Object: map[string]any{
				"apiVersion": "example.dev/v1", "kind": "App", "metadata": map[string]any{"name": "a", "namespace": "shop"},
				"status": map[string]any{"conditions": conditions},
			}}}
			if point == "gone" {
				objects = nil
			}
			r.Observe(objects, afterDeletion, noObstacle)
		}
		if _, unready := r.Report(); (len(unready) > 0) != isUnready {
			t.Errorf("%s: %q", script, unready)
		}
	}
}

func TestTheFirstLogLevelDecides(t *testing.T) {
	for line, want := range map[string]bool{
		"ERRO[0000] no database": true, "3:04PM ERR no database": true, "CRITICAL:root:no database": true, "fail: Operator[0]": true,
		`{"level":50}`: true, `{"levelname": "ERROR"}`: true, "ERROR cannot set level=info": true,
		"INFO applied logLevel=error": false, `{"level":"info","severity":"error"}`: false, "I0101 no ERROR found": false,
	} {
		e := NewErrors()
		for range repeats {
			e.Logged(line)
		}
		if got := e.Problems(); (len(got) > 0) != want {
			t.Errorf("%s: %q", line, got)
		}
	}
}

// app returns one custom resource. The arguments are fields in JSON.
func app(t *testing.T, metadata, status string) []*unstructured.Unstructured {
	o := &unstructured.Unstructured{}
	if err := o.UnmarshalJSON(fmt.Appendf(nil, `{"apiVersion":"example.dev/v1","kind":"App","metadata":{%s},"status":{%s}}`, metadata, status)); err != nil {
		t.Fatal(err)
	}
	return []*unstructured.Unstructured{o}
}

func TestFailedPhasesAndOutdatedConditionsAreUnready(t *testing.T) {
	const ready = `"conditions":[{"type":"Ready","status":"True","observedGeneration":%d}]`
	for status, want := range map[string]bool{
		`"phase":"Failed"`: true, `"phase":"Running"`: false,
		fmt.Sprintf(ready, 0): false, fmt.Sprintf(ready, 1): true, fmt.Sprintf(ready, 2): false,
	} {
		if got := NewReadiness().Observe(app(t, `"generation":2`, status), false, noObstacle); got != want {
			t.Errorf("%s: unready is %t", status, got)
		}
	}
}

func TestDeletionMustFinish(t *testing.T) {
	terminating := app(t, `"deletionTimestamp":"2026-01-01T00:00:00Z"`, "")
	r := NewReadiness()
	for _, objects := range [][]*unstructured.Unstructured{terminating, nil} {
		waits := r.Observe(objects, true, noObstacle)
		if _, unready := r.Report(); len(unready) != len(objects) || waits != (objects != nil) {
			t.Errorf("%d terminating: waits is %t, reasons are %q", len(objects), waits, unready)
		}
	}
}

func TestOnlyALastingRefusalIsAProblem(t *testing.T) {
	const denial = `{"message": "User \"u\" cannot update resource \"configmaps\""}`
	for _, test := range []struct {
		gap  time.Duration
		code int
		body string
		want int
	}{{time.Minute, 403, denial, 1}, {time.Minute, 422, "", 1}, {time.Second, 403, denial, 0}, {time.Minute, 403, "exceeded quota", 0}, {time.Minute, 200, "", 0}} {
		e := NewErrors()
		e.Responded("update configmaps", 403, []byte(denial))
		e.Advance(test.gap)
		if e.Responded("update configmaps", test.code, []byte(test.body)); len(e.Problems()) != test.want {
			t.Errorf("%v: %v", test, e.Problems())
		}
	}
}

func noObstacle(types.UID) string { return "" }
