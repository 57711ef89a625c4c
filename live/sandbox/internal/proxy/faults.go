package main

import (
	"encoding/json"
	"fmt"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// harm is what goes wrong in a run: at most one of each. Writes are numbered as in did.
type harm struct {
	Lose *struct {
		Write int
		What  string // "request": it never arrives; "answer": it is stored, and nobody hears
	}
	Terminate *struct{ Write int }
	Refuse    *refusal
	Late      *struct{ Kind string }
	Cut       *struct {
		Kind  string
		Write int
	}
	Behind    *struct{ World string }
	WishFirst bool  `json:"wish_first"`
	AbsentS   int64 `json:"absent_s"`
	Busy      bool  `json:"busy"`   // the cluster acts between the controller's writes as well
	Spared    bool  `json:"spared"` // nothing unkind happens in this run, whatever was asked for
	deaf      bool  // no write arrives, nor is it refused
}

// refusal refuses one write or, if For is more than 0, all writes of its kind until so many were refused or all is quiet.
type refusal struct {
	Write int
	Code  int
	For   int

	kind    string
	refused int
	over    bool
}

// refuses tells whether write k, of this kind, is refused.
func (r *refusal) refuses(k int, kind string) bool {
	if r == nil || r.over {
		return false
	}
	if k == r.Write {
		r.kind = kind
	}
	if r.kind != kind || r.kind == "" {
		return false
	}
	r.refused++
	r.over = r.refused >= r.For
	return true
}

// lift ends a refusal that lasts, and tells whether one did.
func (r *refusal) lift() bool {
	if r == nil || r.over || r.refused == 0 {
		return false
	}
	r.over = true
	return true
}

func (h *harm) losesRequest(k int) bool {
	return h.Lose != nil && h.Lose.Write == k && h.Lose.What == "request"
}

func (h *harm) losesAnswer(k int) bool {
	return h.Lose != nil && h.Lose.Write == k && h.Lose.What == "answer"
}

var reasons = map[int]metav1.StatusReason{
	http.StatusForbidden:           metav1.StatusReasonForbidden,
	http.StatusConflict:            metav1.StatusReasonConflict,
	http.StatusTooManyRequests:     metav1.StatusReasonTooManyRequests,
	http.StatusInternalServerError: metav1.StatusReasonInternalError,
}

var refusals = map[int]string{
	http.StatusForbidden:           "%s is forbidden: exceeded quota",
	http.StatusConflict:            "Operation cannot be fulfilled on %s: the object has been modified; please apply your changes to the latest version and try again",
	http.StatusTooManyRequests:     "%s: too many requests, please try again later",
	http.StatusInternalServerError: "%s: an error on the server has prevented the request from succeeding",
}

// refuse answers as an API server does that will not. It names no time to try again: client libraries would then do so by
// themselves, and the controller would not learn of it.
func refuse(w http.ResponseWriter, code int, what string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	json.NewEncoder(w).Encode(metav1.Status{
		TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"},
		Status:   metav1.StatusFailure, Code: int32(code), Reason: reasons[code], Message: fmt.Sprintf(refusals[code], what),
	})
}
