package proxy

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/observe/facts"
	"stopgap.dev/sandbox/internal/protocol"
)

// CallGroup keeps calls apart from writes to the Service or Pod itself.
const CallGroup = "application"

var mutatingMethods = []string{http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}

// IsMutating reports whether a call to the application counts as a write.
func IsMutating(x *lockstep.Exchange) bool { return slices.Contains(mutatingMethods, x.Method) }

// Call serves a mutating call of the controller to its application, which forward sends to the stub.
// It counts as a write, so write faults apply. The controller does not run meanwhile.
func (s *Session) Call(x *lockstep.Exchange, to application.Target, forward func() *response) (result *response) {
	if s.onlyWrites != nil {
		return s.blackhole(x)
	}
	defer func() {
		if result != nil {
			s.Note(x.Method+" "+to.String()+" "+x.URL.RequestURI(), x.Payload, result.Body)
		}
	}()
	record := &protocol.WriteRecord{
		By: protocol.WriteRecord_CONTROLLER, Verb: x.Method, Group: CallGroup, Kind: to.Kind,
		Namespace: to.Namespace, Name: to.Name, Subresource: PathPattern(x.URL.Path),
	}
	a := &Write{WriteRecord: record, exchange: x, Resource: to.Kind, wouldChange: func() bool { return true }}
	if failure := s.admit(a); failure != nil {
		return errorResponse(failure)
	}
	s.World.Aside(func() { result = forward() })
	a.Code = int32(result.Code)
	if a.Code >= http.StatusBadRequest {
		a.Message = fmt.Sprintf("%.200s", strings.Join(strings.Fields(string(result.Body)), " "))
	}
	s.stubs.Called(a.WriteRecord, x.URL.RequestURI())
	if failure := s.complete(a); failure != nil {
		return errorResponse(failure)
	}
	return result
}

var (
	apiVersion = regexp.MustCompile(`^v\d+((alpha|beta)\d*)?$`)
	digit      = regexp.MustCompile(`\d`)
)

// PathPattern replaces the identifiers in a path with "*", because they may differ between runs.
func PathPattern(path string) string {
	segments := strings.Split(path, "/")
	for i, segment := range segments {
		switch {
		case apiVersion.MatchString(segment) || !digit.MatchString(segment):
		case len(segment) >= len("0123abcd"):
			segments[i] = "*" // parts of a random identifier may lack digits
		default:
			segments[i] = facts.Pattern(segment)
		}
	}
	return strings.Join(segments, "/")
}
