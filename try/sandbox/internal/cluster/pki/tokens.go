package pki

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"encoding/asn1"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"math/big"
	"regexp"
	"strings"
	"time"

	"github.com/google/uuid"
)

// The authority signs the tokens of Pods itself, because kube-apiserver and JWT libraries make random signatures.
// See https://kubernetes.io/docs/reference/access-authn-authz/service-accounts-admin/ for the claims, and
// RFC 7518, section 3.4, for the signature.

// Issuer is the issuer of ServiceAccount tokens, and the audience that stands for the API server.
const Issuer = "https://kubernetes.default.svc"

// scalarBytes is the size of each half of a signature.
const scalarBytes = 32

var (
	encoding = base64.RawURLEncoding
	anyToken = regexp.MustCompile(`eyJ[\w-]+\.eyJ[\w-]+\.[\w-]{86}`)
)

// Reference identifies an object.
type Reference struct {
	Name string `json:"name"`
	UID  string `json:"uid,omitempty"`
}

// Binding holds the objects that a token names. It is valid while the account and the Pod exist.
type Binding struct {
	Namespace string    `json:"namespace"`
	Node      Reference `json:"node,omitzero"`
	Pod       Reference `json:"pod"`
	Account   Reference `json:"serviceaccount"`
}

type claims struct {
	Audiences []string `json:"aud"`
	Expiry    int64    `json:"exp"`
	IssuedAt  int64    `json:"iat"`
	Issuer    string   `json:"iss"`
	ID        string   `json:"jti"`
	Binding   Binding  `json:"kubernetes.io"`
	NotBefore int64    `json:"nbf"`
	Subject   string   `json:"sub"`
}

// PodToken returns a projected ServiceAccount token that outlasts any jump of the clock. Equal arguments give equal
// bytes. An empty audience stands for the API server.
func (a *Authority) PodToken(b Binding, audience string, issued time.Time) string {
	keyID := sha256.Sum256(a.parsed.RawSubjectPublicKeyInfo) // as kube-apiserver computes it
	header := fmt.Appendf(nil, `{"alg":"ES256","kid":%q}`, encoding.EncodeToString(keyID[:]))
	payload, _ := json.Marshal(claims{ // it has only strings and numbers
		Audiences: []string{cmp.Or(audience, Issuer)},
		Expiry:    EndOfValidity.Unix(),
		IssuedAt:  issued.Unix(),
		Issuer:    Issuer,
		ID:        uuid.NewSHA1(uuid.Nil, []byte(b.Pod.UID+audience)).String(),
		Binding:   b,
		NotBefore: issued.Unix(),
		Subject:   "system:serviceaccount:" + b.Namespace + ":" + b.Account.Name,
	})
	return a.signToken(encoding.EncodeToString(header)+"."+encoding.EncodeToString(payload), nil)
}

// signToken appends the signature to HEADER.PAYLOAD. Without a random source, it is that of RFC 6979.
func (a *Authority) signToken(content string, random io.Reader) string {
	digest := sha256.Sum256([]byte(content))
	var scalars struct{ R, S *big.Int }
	encoded, err := a.signer.PrivateKey.Sign(random, digest[:], crypto.SHA256)
	if err == nil {
		_, err = asn1.Unmarshal(encoded, &scalars)
	}
	if err != nil {
		panic(err) // Derive has signed with this key
	}
	signature := make([]byte, 2*scalarBytes)
	scalars.R.FillBytes(signature[:scalarBytes])
	scalars.S.FillBytes(signature[scalarBytes:])
	return content + "." + encoding.EncodeToString(signature)
}

// verify returns the HEADER.PAYLOAD of a token, and whether the authority's key has signed it.
func (a *Authority) verify(token string) (content string, isSigned bool) {
	dot := strings.LastIndexByte(token, '.')
	signature, err := encoding.DecodeString(token[dot+1:])
	if dot < 0 || err != nil || len(signature) != 2*scalarBytes {
		return "", false
	}
	digest := sha256.Sum256([]byte(token[:dot]))
	r, s := new(big.Int).SetBytes(signature[:scalarBytes]), new(big.Int).SetBytes(signature[scalarBytes:])
	return token[:dot], ecdsa.Verify(&a.signer.PublicKey, digest[:], r, s)
}

// UserOf returns the user that a token names, or "" unless the authority's key has signed it. It checks no other claim.
func (a *Authority) UserOf(token string) string {
	content, isSigned := a.verify(token)
	_, encoded, _ := strings.Cut(content, ".")
	payload, err := encoding.DecodeString(encoded)
	var parsed claims
	if !isSigned || err != nil || json.Unmarshal(payload, &parsed) != nil {
		return ""
	}
	return parsed.Subject
}

// SignAgain returns the first token in text that the authority's key has signed, and one of the same length and
// meaning that nobody has seen. Both are empty if there is none.
func (a *Authority) SignAgain(text []byte) (found, fresh string) {
	for _, token := range anyToken.FindAllString(string(text), -1) {
		if content, isSigned := a.verify(token); isSigned {
			return token, a.signToken(content, rand.Reader)
		}
	}
	return "", ""
}
