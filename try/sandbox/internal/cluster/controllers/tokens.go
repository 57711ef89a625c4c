package controllers

import (
	"encoding/base64"
	"slices"
)

const tokenType, accountName, accountUID = "kubernetes.io/service-account-token", "kubernetes.io/service-account.name", "kubernetes.io/service-account.uid"

// attachToken gives a ServiceAccount a Secret for its token, in the versions that do so.
func attachToken(w *state, account *object) *Act {
	if w.since(noTokenMinor) || account.deleting {
		return nil
	}
	for _, secret := range w.kinds[secretKind] {
		if text(secret.all, "type") != tokenType || text(secret.metadata, "annotations", accountUID) != account.uid {
			continue
		}
		attached := list(account.all, "secrets")
		if slices.ContainsFunc(attached, func(one any) bool { return text(one, "name") == secret.name }) {
			return nil
		}
		return w.patch(account, fields{"secrets": append(slices.Clone(attached), fields{"name": secret.name})})
	}
	prefix := account.name + "-token-"
	return w.create(secretKind, fields{"type": tokenType, "metadata": fields{
		"name": w.freeName(secretKind, account.namespace, prefix), "generateName": prefix, "namespace": account.namespace,
		"annotations": fields{accountName: account.name, accountUID: account.uid},
	}})
}

// issueToken fills Secrets of the type kubernetes.io/service-account-token, and deletes them when their account is gone.
func issueToken(w *state, secret *object) *Act {
	if secret.deleting || text(secret.all, "type") != tokenType {
		return nil
	}
	annotations := part(secret.metadata, "annotations")
	account := w.find(serviceAccountKind, secret.namespace, text(annotations, accountName))
	switch known := text(annotations, accountUID); {
	case account == nil && known == "":
		return nil // the ServiceAccount may be created later
	case account == nil, known != "" && known != account.uid:
		return w.remove(secret, nil)
	}
	encode := func(content string) string { return base64.StdEncoding.EncodeToString([]byte(content)) }
	return w.patch(secret, fields{
		"metadata": fields{"annotations": fields{accountUID: account.uid}},
		"data": fields{
			"token": encode("token of " + secret.namespace + "/" + account.name), "namespace": encode(secret.namespace),
			"ca.crt": encode(w.options.RootCertificate),
		},
	})
}
