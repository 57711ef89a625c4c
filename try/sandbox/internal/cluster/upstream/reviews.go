package upstream

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"

	authenticationv1 "k8s.io/api/authentication/v1"
	"k8s.io/client-go/kubernetes/scheme"
)

func (q *Request) isTokenReview() bool {
	return q.Method == http.MethodPost && strings.HasPrefix(q.URI, "/apis/authentication.k8s.io/") && strings.Contains(q.URI, "/tokenreviews")
}

// reviewToken makes the result of a TokenReview depend only on the stored objects. kube-apiserver remembers an accepted
// token for ten real seconds, which may span the deletion of its Pod and several runs. No flag turns that off, so the
// server gets the token with another signature.
func (c *Client) reviewToken(q Request) *Response {
	token, fresh := c.authority.SignAgain(q.Body)
	q.Body = bytes.Replace(q.Body, []byte(token), []byte(fresh), 1)
	if err := c.Server.Sync(); err != nil { // it finds the Pod in an informer
		return &Response{Code: http.StatusBadGateway, Body: []byte(err.Error())}
	}
	response := c.execute(&q, c.send).response
	response.Body = bytes.Replace(response.Body, []byte(fresh), []byte(token), 1)
	return withoutManagedFields(response)
}

// withoutManagedFields returns a TokenReview in JSON without these fields, which have the real time, and any other
// response as it is.
func withoutManagedFields(response *Response) *Response {
	decoded, kind, err := scheme.Codecs.UniversalDeserializer().Decode(response.Body, nil, nil)
	review, isReview := decoded.(*authenticationv1.TokenReview)
	if err != nil || !isReview {
		return response
	}
	review.SetGroupVersionKind(*kind)
	review.ManagedFields = nil
	body, _ := json.Marshal(review) // it has just been decoded
	return &Response{Code: response.Code, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}
}
