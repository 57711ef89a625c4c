// Package pki provides the cluster's certificate authority. Its keys and certificates derive from a
// secret, so that they are the same in all sandboxes of a campaign, and in a replay.
package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/big"
	mathrand "math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Authority is a certificate authority.
type Authority struct {
	Certificate, Key []byte // PEM
	secret           string
	parsed           *x509.Certificate
	signer           signer
}

// Derive returns the authority that follows from secret. The secret reveals its keys.
func Derive(secret string) (a *Authority, err error) {
	a = &Authority{secret: secret, parsed: &x509.Certificate{
		Subject: pkix.Name{CommonName: "sandbox"}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}}
	if a.signer, err = a.keyFor(a.parsed); err != nil {
		return nil, err
	}
	if a.Certificate, a.Key, err = a.issue(a.parsed); err != nil {
		return nil, err
	}
	block, _ := pem.Decode(a.Certificate)
	a.parsed, err = x509.ParseCertificate(block.Bytes)
	return a, err
}

// Open returns an authority whose random secret is stored in dir. The first of any concurrent callers
// creates it, in a file that only this user can read.
func Open(dir string) (*Authority, error) {
	path := filepath.Join(dir, "authority")
	temporary := path + "." + rand.Text()
	defer os.Remove(temporary)
	if err := os.WriteFile(temporary, []byte(rand.Text()), 0o600); err != nil {
		return nil, err
	}
	if err := os.Link(temporary, path); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	secret, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return Derive(string(secret))
}

// apiAddress is the cluster IP of the Service default/kubernetes.
var apiAddress = net.IPv4(10, 96, 0, 1)

// Certify returns a PEM server certificate and key for loopback, apiAddress and one or more DNS names.
func (a *Authority) Certify(names ...string) (certificate, key []byte, err error) {
	return a.issue(&x509.Certificate{
		Subject:  pkix.Name{CommonName: names[0]},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		DNSNames: append(slices.Clone(names), "localhost"), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback, apiAddress},
	})
}

// Token returns a secret that depends only on the authority's key.
func (a *Authority) Token() string {
	sum := sha256.Sum256(a.Key)
	return hex.EncodeToString(sum[:])
}

// ServerConfig returns a function that makes a TLS configuration for one connection. Equal client
// messages get equal responses, provided that the program sets GODEBUG=cryptocustomrand=1.
func (a *Authority) ServerConfig(names ...string) (func() *tls.Config, error) {
	certificate, key, err := a.Certify(names...)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, err
	}
	pair.PrivateKey = signer{pair.PrivateKey.(*ecdsa.PrivateKey)}
	return func() *tls.Config {
		return &tls.Config{
			Certificates: []tls.Certificate{pair}, NextProtos: []string{"http/1.1"},
			Rand:             Steady(mathrand.NewChaCha8(sha256.Sum256(key))),
			CurvePreferences: []tls.CurveID{tls.X25519, tls.CurveP256}, // ML-KEM ignores Rand
			// Tickets contain the real time, and small records only cost system calls.
			SessionTicketsDisabled: true, DynamicRecordSizingDisabled: true,
		}
	}, nil
}

// Steady returns a reader that ignores the single byte that Go's cryptography reads at random.
func Steady(source io.Reader) io.Reader { return steadyReader{source} }

type steadyReader struct{ io.Reader }

func (r steadyReader) Read(b []byte) (int, error) {
	if len(b) == 1 {
		return 1, nil
	}
	return r.Reader.Read(b)
}

// signer makes the deterministic signatures of RFC 6979.
type signer struct{ *ecdsa.PrivateKey }

func (s signer) Sign(_ io.Reader, digest []byte, options crypto.SignerOpts) ([]byte, error) {
	return s.PrivateKey.Sign(nil, digest, options)
}

func (a *Authority) keyFor(template *x509.Certificate) (signer, error) {
	sum := sha256.Sum256(fmt.Append(nil, a.secret, template.Subject.CommonName, template.DNSNames))
	sum[0] >>= 1 // below the order of the curve
	private, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), sum[:])
	return signer{private}, err
}

// EndOfValidity is far away, because the users of certificates and tokens run on virtual time.
var EndOfValidity = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)

// issue signs a certificate.
func (a *Authority) issue(template *x509.Certificate) (certificate, key []byte, err error) {
	private, err := a.keyFor(template)
	if err != nil {
		return nil, nil, err
	}
	if key, err = x509.MarshalECPrivateKey(private.PrivateKey); err != nil {
		return nil, nil, err
	}
	serial := sha256.Sum256(key)
	template.SerialNumber = new(big.Int).SetBytes(serial[:16])
	template.NotBefore = time.Unix(0, 0)
	template.NotAfter = EndOfValidity
	certificate, err = x509.CreateCertificate(nil, template, a.parsed, private.Public(), a.signer)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: key}), err
}
