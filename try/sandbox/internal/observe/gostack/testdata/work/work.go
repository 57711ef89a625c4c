// Package work has the lines that the test expects.
package work

import "net/http"

func Start(url string) {
	go reconcile(url + "/one")
	go reconcile(url + "/both")
	go finalize(url + "/both")
}

//go:noinline
func reconcile(url string) { inlined(url) }

func inlined(url string) { apply(url) }

func finalize(url string) { apply(url) }

//go:noinline
func apply[T ~string](url T) { (&http.Client{Transport: wrapper{}}).Post(string(url), "", nil) }

type wrapper struct{}

func (wrapper) RoundTrip(q *http.Request) (*http.Response, error) {
	return http.DefaultTransport.RoundTrip(q)
}
