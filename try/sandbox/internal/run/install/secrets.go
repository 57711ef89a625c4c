package install

import (
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
)

// MissingSecrets returns the Secrets that a Pod among objects must mount, and that do not exist.
func MissingSecrets(objects []*unstructured.Unstructured) (missing []types.NamespacedName) {
	isKnown := map[types.NamespacedName]bool{}
	for _, o := range objects {
		if o.GetKind() == "Secret" {
			isKnown[types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()}] = true
		}
	}
	for _, o := range objects {
		var pod core.Pod
		if o.GetKind() != "Pod" || runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &pod) != nil {
			continue
		}
		for _, name := range requiredSecrets(pod.Spec.Volumes) {
			if secret := (types.NamespacedName{Namespace: pod.Namespace, Name: name}); !isKnown[secret] {
				isKnown[secret] = true
				missing = append(missing, secret)
			}
		}
	}
	return missing
}

func requiredSecrets(volumes []core.Volume) (names []string) {
	add := func(name string, isOptional *bool) {
		if isOptional == nil || !*isOptional {
			names = append(names, name)
		}
	}
	for _, v := range volumes {
		if v.Secret != nil {
			add(v.Secret.SecretName, v.Secret.Optional)
		}
		if v.Projected == nil {
			continue
		}
		for _, source := range v.Projected.Sources {
			if source.Secret != nil {
				add(source.Secret.Name, source.Secret.Optional)
			}
		}
	}
	return names
}

// IsIssued reports whether a Certificate of cert-manager among the inputs names a Secret.
func IsIssued(secret types.NamespacedName, inputs []*unstructured.Unstructured) bool {
	return slices.ContainsFunc(inputs, func(o *unstructured.Unstructured) bool {
		name, _, _ := unstructured.NestedString(o.Object, "spec", "secretName")
		isInNamespace := o.GetNamespace() == "" || o.GetNamespace() == secret.Namespace
		return o.GroupVersionKind().GroupKind().String() == "Certificate.cert-manager.io" && name == secret.Name && isInNamespace
	})
}

// CertificateSecret returns a Secret with the files of a certificate.
func CertificateSecret(name types.NamespacedName, files map[string][]byte) (*unstructured.Unstructured, error) {
	secret := &core.Secret{Type: core.SecretTypeTLS, Data: files}
	secret.APIVersion, secret.Kind, secret.Namespace, secret.Name = "v1", "Secret", name.Namespace, name.Name
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(secret)
	return &unstructured.Unstructured{Object: content}, err
}
