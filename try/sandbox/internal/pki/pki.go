// Package pki provides the cluster's certificate authority. All sandboxes of a campaign share it,
// so that certificates and tokens in a snapshot are valid in each of them.
package pki

import (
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
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Authority is a certificate authority.
type Authority struct {
	Certificate, Key []byte // PEM
	parsed           tls.Certificate
}

// Open returns the authority stored in dir. The first of any concurrent callers creates it, in a
// file that only this user can read.
func Open(dir string) (*Authority, error) {
	path := filepath.Join(dir, "authority.pem")
	if err := create(path); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	parsed, err := tls.X509KeyPair(text, text)
	if err != nil {
		return nil, err
	}
	certificate, key := pem.Decode(text)
	return &Authority{pem.EncodeToMemory(certificate), key, parsed}, nil
}

func create(path string) error {
	certificate, key, err := issue(&x509.Certificate{
		Subject: pkix.Name{CommonName: "sandbox"}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}, nil)
	if err != nil {
		return err
	}
	temporary := path + "." + rand.Text()
	defer os.Remove(temporary)
	if err := os.WriteFile(temporary, append(certificate, key...), 0o600); err != nil {
		return err
	}
	return os.Link(temporary, path)
}

// Certify returns a PEM server certificate and key for loopback and for one or more DNS names.
func (a *Authority) Certify(names ...string) (certificate, key []byte, err error) {
	return issue(&x509.Certificate{
		Subject:  pkix.Name{CommonName: names[0]},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		DNSNames: append(slices.Clone(names), "localhost"), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
	}, &a.parsed)
}

// Token returns a secret that depends only on the authority's key.
func (a *Authority) Token() string {
	sum := sha256.Sum256(a.Key)
	return hex.EncodeToString(sum[:])
}

// issue signs a certificate for a new key, with that key if signer is nil. It is valid for years in
// both directions, because its users run on virtual time.
func issue(template *x509.Certificate, signer *tls.Certificate) (certificate, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	template.NotBefore, template.NotAfter = time.Now().AddDate(-10, 0, 0), time.Now().AddDate(10, 0, 0)
	if signer == nil {
		signer = &tls.Certificate{Leaf: template, PrivateKey: private}
	}
	if certificate, err = x509.CreateCertificate(rand.Reader, template, signer.Leaf, private.Public(), signer.PrivateKey); err != nil {
		return nil, nil, err
	}
	key, err = x509.MarshalECPrivateKey(private)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: key}), err
}
