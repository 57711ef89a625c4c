package controllers

import (
	"slices"
	"testing"
	"time"
)

func TestACronJobWaitsForItsNextTick(t *testing.T) {
	s := newStore(t, `
apiVersion: batch/v1
kind: CronJob
metadata: {name: c, namespace: default}
spec:
  schedule: "*/5 * * * *"
  jobTemplate:
    spec:
      template:
        spec: {restartPolicy: Never, containers: [{name: c, image: c}]}`)
	var deadline time.Time
	s.options.OnDeadline = func(at time.Time) { deadline = at }
	var counts []int
	for range 5 {
		s.settle()
		if got, want := deadline.Sub(s.options.Now), 5*time.Minute; got != want {
			t.Fatalf("time until the next tick: got %v, want %v", got, want)
		}
		counts = append(counts, len(s.keys("Job/")))
		s.options.Now = deadline
	}
	if want := []int{0, 1, 2, 3, 3}; !slices.Equal(counts, want) {
		t.Errorf("Jobs after each tick: got %v, want %v", counts, want)
	}
}
