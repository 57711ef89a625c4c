package upstream

import (
	"bytes"
	"net/http"
	"strings"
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
	return response
}
