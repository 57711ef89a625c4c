package postgres

import (
	"crypto/hmac"
	"crypto/md5"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// The groups are the iterations, the salt and the ServerKey. See RFC 5803.
	scramVerifier = regexp.MustCompile(`SCRAM-SHA-256\$(\d{1,6}):([\w+/=]+)\$[\w+/=]+:([\w+/=]+)`)
	// The groups are the role's name and the hash, as recipes/postgres/server.sql prints them.
	md5Verifier    = regexp.MustCompile(`MD5\$([0-9a-f]+)\$([0-9a-f]{32})`)
	verifier       = regexp.MustCompile(scramVerifier.String() + "|" + md5Verifier.String())
	passwordClause = regexp.MustCompile(`(?i)password\s*(E?)'((?:[^']|'')*)'`)
	quote          = regexp.MustCompile(`'|\$\w*\$`)
)

// recentMax bounds the cost of a verifier whose password was never sent. Each text takes a millisecond.
const recentMax = 32

// Passwords finds the password behind a SCRAM or MD5 verifier among the texts that clients have sent.
type Passwords struct {
	// Unknown counts the verifiers for which it has found none.
	Unknown int

	declared []string          // in PASSWORD clauses, oldest first
	recent   []string          // other literals and parameters, which a function may turn into such a clause
	known    map[string]string // the replacements by verifier
}

// collect takes a message of a client.
func (p *Passwords) collect(kind byte, body []byte) {
	const query, parse, bind = 'Q', 'P', 'B'
	switch kind {
	case query, parse:
		for _, clause := range passwordClause.FindAllStringSubmatch(string(body), -1) {
			password := strings.ReplaceAll(clause[2], "''", "'")
			if hasEscapes := clause[1] != ""; hasEscapes {
				password = strings.ReplaceAll(password, `\\`, `\`)
			}
			if !verifier.MatchString(password) {
				p.declared = append(p.declared, password)
			}
		}
		p.recent = append(p.recent, quote.Split(string(body), -1)[1:]...)
	case bind:
		p.recent = append(p.recent, parametersOf(body)...)
	}
	p.recent = p.recent[max(0, len(p.recent)-recentMax):]
}

// parametersOf returns the values of a Bind message, as far as it is well-formed.
func parametersOf(body []byte) (values []string) {
	parts := strings.SplitN(string(body), "\x00", 3) // the portal, the statement and the rest
	rest := []byte(parts[len(parts)-1])
	take := func(count int) []byte {
		taken := rest[:min(max(count, 0), len(rest))]
		rest = rest[len(taken):]
		return taken
	}
	var formats, count uint16
	binary.Decode(take(2), binary.BigEndian, &formats)
	take(2 * int(formats))
	binary.Decode(take(2), binary.BigEndian, &count)
	for range count {
		var length int32
		binary.Decode(take(4), binary.BigEndian, &length)
		values = append(values, string(take(int(length))))
	}
	return values
}

// WithoutSalts replaces each verifier in a dump by the start of its password's SHA-256 digest, or by "set" if
// the password is unknown. The oracles recognize such a digest as a copy of a Secret's value.
func (p *Passwords) WithoutSalts(dump []byte) []byte {
	if p.known == nil {
		p.known = map[string]string{}
	}
	return verifier.ReplaceAllFunc(dump, func(found []byte) []byte {
		if p.known[string(found)] == "" {
			p.known[string(found)] = p.replacementOf(string(found))
		}
		return []byte(p.known[string(found)])
	})
}

func (p *Passwords) replacementOf(text string) string {
	for _, password := range slices.Backward(slices.Concat(p.recent, p.declared)) {
		if verifies(text, password) {
			return digestOf(password)
		}
	}
	p.Unknown++
	if md5Verifier.MatchString(text) { // its salt is constant, so it still shows a change
		return digestOf(text)
	}
	return "set"
}

// digestOf has the prefix by which try/results/environment.cc redacts the digits.
func digestOf(password string) string {
	return fmt.Sprintf("password-digest:%.6x", sha256.Sum256([]byte(password)))
}

// verifies takes a match of verifier.
func verifies(text, password string) bool {
	if parts := md5Verifier.FindStringSubmatch(text); parts != nil {
		role, _ := hex.DecodeString(parts[1])
		return fmt.Sprintf("%x", md5.Sum(append([]byte(password), role...))) == parts[2]
	}
	parts := scramVerifier.FindStringSubmatch(text)
	iterations, _ := strconv.Atoi(parts[1])
	salt, _ := base64.StdEncoding.DecodeString(parts[2])
	salted, _ := pbkdf2.Key(sha256.New, password, salt, iterations, sha256.Size)
	serverKey := hmac.New(sha256.New, salted)
	serverKey.Write([]byte("Server Key"))
	return base64.StdEncoding.EncodeToString(serverKey.Sum(nil)) == parts[3]
}
