package proxy

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"

	"stopgap.dev/sandbox/internal/application"
	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/protocol"
)

// callGroup keeps calls apart from writes to the Service or Pod itself.
const callGroup = "application"

var mutatingMethods = []string{http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}

// Call serves an HTTP request of the controller to its application, which stub handles. A mutating
// request counts as a write, so write faults apply. The clock does not jump during a request.
func (s *Session) Call(w http.ResponseWriter, q *http.Request, to application.Target, stub http.Handler) {
	s.abortIfOver()
	if !slices.Contains(mutatingMethods, q.Method) {
		s.host.Read(callGroup+"/"+to.Kind, to.Namespace, to.Name+q.URL.Path)
		if !wantsSocket(q) {
			defer s.Busy()()
		}
		stub.ServeHTTP(w, q)
		return
	}
	body, err := io.ReadAll(q.Body)
	if err != nil || s.injects(protocol.Fault_BLACKHOLE_WRITES) {
		<-q.Context().Done()
		panic(http.ErrAbortHandler)
	}
	defer s.Busy()()
	// The body is complete, and simple servers cannot read chunks.
	q.Header.Del("Expect")
	q.Body, q.ContentLength, q.TransferEncoding = io.NopCloser(bytes.NewReader(body)), int64(len(body)), nil
	s.mutate(q, to, stub).send(w)
}

func (s *Session) mutate(q *http.Request, to application.Target, stub http.Handler) response {
	s.host.Lock()
	defer s.host.Unlock()
	a := &attempt{request: q, resource: to.Kind, wouldChange: func() bool { return true }, WriteRecord: &protocol.WriteRecord{
		By: protocol.WriteRecord_CONTROLLER, Verb: q.Method, Group: callGroup, Kind: to.Kind,
		Namespace: to.Namespace, Name: to.Name, Subresource: pathPattern(q.URL.Path),
	}}
	if failure := s.admit(a); failure != nil {
		return errorResponse(failure)
	}
	result := response{httptest.NewRecorder()}
	s.host.Call(a.WriteRecord, q.URL.RequestURI(), func(run context.Context) {
		// A call that has arrived is completed even if the client disconnects.
		stub.ServeHTTP(result, q.WithContext(run))
		if a.Code = int32(result.Code); a.Code >= http.StatusBadRequest {
			a.Message = fmt.Sprintf("%.200s", strings.Join(strings.Fields(result.Body.String()), " "))
		}
	})
	if failure := s.complete(a); failure != nil {
		return errorResponse(failure)
	}
	return result
}

var (
	apiVersion = regexp.MustCompile(`^v\d+((alpha|beta)\d*)?$`)
	digit      = regexp.MustCompile(`\d`)
)

// pathPattern replaces the identifiers in a path with "*", because they may differ between runs.
func pathPattern(path string) string {
	segments := strings.Split(path, "/")
	for i, segment := range segments {
		switch {
		case apiVersion.MatchString(segment) || !digit.MatchString(segment):
		case len(segment) >= len("0123abcd"):
			segments[i] = "*" // parts of a random identifier may lack digits
		default:
			segments[i] = convergence.Pattern(segment)
		}
	}
	return strings.Join(segments, "/")
}
