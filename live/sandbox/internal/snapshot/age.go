package main

import (
	"regexp"
	"time"
)

var timestamp = regexp.MustCompile(`"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z"`)

// age moves every time in an object into the past, which is what a long absence looks like to the next process; no clock has to
// be touched for it.
func age(text []byte, by time.Duration) []byte {
	return timestamp.ReplaceAllFunc(text, func(found []byte) []byte {
		const form = `"2006-01-02T15:04:05.999999999Z"`
		at, err := time.Parse(form, string(found))
		if err != nil {
			return found
		}
		aged := at.Add(-by).Format(form)
		if len(found) == len(`"2006-01-02T15:04:05.000000Z"`) { // Kubernetes' MicroTime wants all six digits
			aged = at.Add(-by).Format(`"2006-01-02T15:04:05.000000Z"`)
		}
		return []byte(aged)
	})
}
