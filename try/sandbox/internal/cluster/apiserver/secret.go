package apiserver

import "net/http"

// RejectedSecret replaces the server's message about an invalid Secret, which may quote any of its values.
const RejectedSecret = "the API server rejects this Secret; check that each key is valid, and each value a string (in `data`, base64)"

// ErrorMessageAbout is like ErrorMessage for the response to a write of a Secret or of another object.
func ErrorMessageAbout(isSecret bool, code int, body []byte) string {
	mayQuoteValue := code == http.StatusBadRequest || code == http.StatusUnprocessableEntity || code == http.StatusInternalServerError
	if isSecret && mayQuoteValue {
		return RejectedSecret
	}
	return ErrorMessage(body)
}
