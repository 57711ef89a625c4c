package proxy

import (
	"cmp"
	"net/http"
	"path"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/cluster/upstream"
)

// Manager decides when a write of kube-controller-manager is performed; see manager.Manager.
type Manager interface {
	Hold(act *controllers.Act, generateName string, send func() *response) *response
}

// writeOfManager serves a write of kube-controller-manager. Its Events are refused, because no snapshot has Events.
func (p *Proxy) writeOfManager(q *request) *response {
	info := q.info
	if info.Resource == "events" {
		return errorResponse(APIError(http.StatusForbidden, metav1.StatusReasonForbidden, "the sandbox does not store these Events"))
	}
	name, generateName := upstream.NameIn(q.Payload)
	account := path.Base(q.UserAgent()) // the header ends like "/job-controller"
	act := &controllers.Act{
		Actor:       strings.ReplaceAll(account, "-", " "),
		User:        controllers.SystemAccount(account),
		Verb:        q.verb(),
		Resource:    q.resource(),
		Kind:        path.Base(q.kind),
		Namespace:   info.Namespace,
		Name:        cmp.Or(info.Name, name),
		Subresource: info.Subresource,
		Body:        q.Payload,
	}
	q.user = act.User.Name
	return p.Manager.Hold(act, generateName, func() *response { return p.Upstream.Do(q.upstream()) })
}
