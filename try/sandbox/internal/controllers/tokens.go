package controllers

import "encoding/base64"

// issueToken fills Secrets of the type kubernetes.io/service-account-token, and deletes them when their account is gone.
func issueToken(w *state) *Act {
	for _, secret := range w.kinds[secretKind] {
		if secret.deleting || text(secret.all, "type") != "kubernetes.io/service-account-token" {
			continue
		}
		const name, uid = "kubernetes.io/service-account.name", "kubernetes.io/service-account.uid"
		notes := part(secret.metadata, "annotations")
		account := w.find(serviceAccountKind, secret.namespace, text(notes, name))
		switch known := text(notes, uid); {
		case account == nil && known == "":
			continue // the ServiceAccount may be created later
		case account == nil, known != "" && known != account.uid:
			return w.remove(secret, nil)
		}
		encode := func(content string) string { return base64.StdEncoding.EncodeToString([]byte(content)) }
		if act := w.patch(secret, fields{
			"metadata": fields{"annotations": fields{uid: account.uid}},
			"data": fields{
				"token": encode("token of " + secret.namespace + "/" + account.name), "namespace": encode(secret.namespace),
				"ca.crt": encode(w.options.RootCertificate),
			},
		}); act != nil {
			return act
		}
	}
	return nil
}
