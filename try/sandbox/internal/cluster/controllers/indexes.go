package controllers

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const completionIndex = "batch.kubernetes.io/job-completion-index"

// doneIndexes returns the succeeded indexes of an Indexed Job, sorted.
func (j *job) doneIndexes() []int {
	done := parseIndexes(text(j.o.status, "completedIndexes"))
	for _, pod := range j.pods {
		if n := indexOf(pod); phase(pod) == "Succeeded" && n >= 0 && !slices.Contains(done, n) {
			done = append(done, n)
		}
	}
	slices.Sort(done)
	return done
}

func indexOf(pod *object) int {
	n, err := strconv.Atoi(text(pod.metadata, "annotations", completionIndex))
	if err != nil {
		return -1
	}
	return n
}

// giveIndex assigns a new Pod the first index that is neither complete nor active, and returns its
// name prefix.
func (j *job) giveIndex(metadata, spec, labels fields) string {
	taken := j.doneIndexes()
	for _, pod := range j.active {
		taken = append(taken, indexOf(pod))
	}
	n := 0
	for slices.Contains(taken, n) {
		n++
	}
	index := strconv.Itoa(n)
	labels[completionIndex] = index
	metadata["annotations"] = with(part(metadata, "annotations"), completionIndex, index)
	spec["hostname"] = j.o.name + "-" + index
	variable := fields{"name": "JOB_COMPLETION_INDEX", "valueFrom": fields{"fieldRef": fields{"fieldPath": "metadata.labels['" + completionIndex + "']"}}}
	for _, which := range []string{"initContainers", "containers"} {
		given := []any{}
		for _, container := range list(spec, which) {
			given = append(given, with(container.(fields), "env", append(slices.Clone(list(container, "env")), variable)))
		}
		spec[which] = given
	}
	return j.o.name + "-" + index + "-"
}

// indexText formats indexes as in a Job's status: "0-2,5", but a range of two as "0,1".
func indexText(indexes []int) string {
	parts := []string{}
	for i := 0; i < len(indexes); {
		end := i
		for end+1 < len(indexes) && indexes[end+1] == indexes[end]+1 {
			end++
		}
		switch {
		case end == i:
			parts = append(parts, strconv.Itoa(indexes[i]))
		case end == i+1:
			parts = append(parts, fmt.Sprintf("%d,%d", indexes[i], indexes[end]))
		default:
			parts = append(parts, fmt.Sprintf("%d-%d", indexes[i], indexes[end]))
		}
		i = end + 1
	}
	return strings.Join(parts, ",")
}

func parseIndexes(written string) []int {
	indexes := []int{}
	for _, part := range strings.Split(written, ",") {
		first, last, found := strings.Cut(part, "-")
		from, err := strconv.Atoi(first)
		if err != nil {
			continue
		}
		to := from
		if found {
			to, _ = strconv.Atoi(last)
		}
		for n := from; n <= to; n++ {
			indexes = append(indexes, n)
		}
	}
	return indexes
}
