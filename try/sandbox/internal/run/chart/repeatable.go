package chart

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"maps"
	mathrand "math/rand/v2"
	"reflect"
	"slices"
	"text/template"
	"time"

	"github.com/Masterminds/sprig/v3"
	"github.com/google/uuid"

	"stopgap.dev/sandbox/internal/cluster/pki"
)

// repeatableFunctions seeds the random numbers of this process, and returns the template functions
// that would still vary. The program must set GODEBUG=cryptocustomrand=1.
// See: https://masterminds.github.io/sprig/
func repeatableFunctions(o Options) template.FuncMap {
	source := mathrand.NewChaCha8([32]byte{})
	random := mathrand.New(source)
	rand.Reader = source
	uuid.SetRand(source)
	time.Local = time.UTC

	functions := template.FuncMap{
		"now":     func() time.Time { return o.Now },
		"randInt": func(least, limit int) int { return least + random.IntN(limit-least) },
		"shuffle": func(text string) string {
			runes := []rune(text)
			random.Shuffle(len(runes), reflect.Swapper(runes))
			return string(runes)
		},
		"keys": func(dicts ...map[string]any) []string {
			keys := []string{}
			for _, dict := range dicts {
				keys = append(keys, slices.Sorted(maps.Keys(dict))...)
			}
			return keys
		},
		"values": func(dict map[string]any) []any {
			values := []any{}
			for _, key := range slices.Sorted(maps.Keys(dict)) {
				values = append(values, dict[key])
			}
			return values
		},
	}
	usual := sprig.TxtFuncMap()
	inZone := usual["dateInZone"].(func(string, any, string) string)
	dateInZone := func(format string, date any, zone string) string { return inZone(format, timeOf(date, o.Now), zone) }
	maps.Copy(functions, template.FuncMap{
		"ago":            func(date any) string { return o.Now.Sub(timeOf(date, o.Now)).Round(time.Second).String() },
		"date":           func(format string, date any) string { return dateInZone(format, date, "UTC") },
		"dateInZone":     dateInZone,
		"date_in_zone":   dateInZone,
		"htmlDate":       func(date any) string { return dateInZone(time.DateOnly, date, "UTC") },
		"htmlDateInZone": func(date any, zone string) string { return dateInZone(time.DateOnly, date, zone) },
	})
	for _, name := range []string{
		"genPrivateKey", "genCA", "genCAWithKey", "genSelfSignedCert", "genSelfSignedCertWithKey", "genSignedCert", "genSignedCertWithKey",
	} {
		generate := reflect.ValueOf(usual[name])
		functions[name] = reflect.MakeFunc(generate.Type(), func(arguments []reflect.Value) []reflect.Value {
			rand.Reader = pki.Steady(source) // only here, because a password consists of single bytes
			defer func() { rand.Reader = source }()
			results := generate.Call(arguments)
			if isCertificate(results[0]) && results[1].IsNil() {
				results[0] = reissued(results[0], arguments, o)
			}
			return results
		}).Interface()
	}
	return functions
}

// timeOf converts the argument of a date function. Sprig takes anything but a time or a Unix time for the present.
func timeOf(date any, now time.Time) time.Time {
	if given, isTime := date.(time.Time); isTime {
		return given
	}
	if number := reflect.ValueOf(date); number.CanInt() {
		return time.Unix(number.Int(), 0)
	}
	return now
}

// isCertificate recognizes Sprig's unexported type, which has the PEM texts Cert and Key.
func isCertificate(value reflect.Value) bool { return value.Kind() == reflect.Struct }

// reissued returns a certificate whose validity starts with the install instead of the real time.
// Its issuer is among the arguments that have generated it, or else it is self-signed.
func reissued(certificate reflect.Value, arguments []reflect.Value, o Options) reflect.Value {
	own := keyPairOf(certificate)
	issuer := own
	if at := slices.IndexFunc(arguments, isCertificate); at >= 0 {
		issuer = keyPairOf(arguments[at])
	}
	leaf := own.Leaf
	days := arguments[slices.IndexFunc(arguments, reflect.Value.CanInt)].Int()
	leaf.NotBefore, leaf.NotAfter = o.Now, o.Now.AddDate(0, 0, int(days))
	if o.HasRealClock {
		leaf.NotBefore, leaf.NotAfter = time.Unix(0, 0), pki.EndOfValidity
	}
	signed := must(x509.CreateCertificate(rand.Reader, leaf, issuer.Leaf, leaf.PublicKey, issuer.PrivateKey))
	result := reflect.New(certificate.Type()).Elem()
	result.Set(certificate)
	result.FieldByName("Cert").SetString(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})))
	return result
}

func keyPairOf(certificate reflect.Value) tls.Certificate {
	text := func(field string) []byte { return []byte(certificate.FieldByName(field).String()) }
	return must(tls.X509KeyPair(text("Cert"), text("Key")))
}

// must is for template functions, whose panic becomes the template's error.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
