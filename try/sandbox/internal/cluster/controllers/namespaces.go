package controllers

// emptyNamespace deletes a terminating namespace's contents and then finalizes it.
func emptyNamespace(w *state, namespace *object) *Act {
	if !namespace.deleting {
		return nil
	}
	full := false
	for _, o := range w.objects {
		if o.namespace != namespace.name {
			continue
		}
		full = true
		if o.deleting {
			continue
		}
		if act := w.remove(o, fields{"propagationPolicy": "Background"}); w.isDue(act) {
			return act
		}
	}
	if finalizers := list(namespace.spec, "finalizers"); !full && contains(finalizers, "kubernetes") {
		spec := with(namespace.spec, "finalizers", without(finalizers, "kubernetes"))
		act := w.on(namespace, "update")
		act.Subresource = "finalize"
		return w.act(act, with(namespace.all, "spec", spec))
	}
	return nil
}

// createServiceAccount creates a namespace's "default" ServiceAccount.
func createServiceAccount(w *state, namespace *object) *Act {
	if !namespace.deleting && w.find(serviceAccountKind, namespace.name, "default") == nil {
		return w.create(serviceAccountKind, fields{"metadata": fields{"name": "default", "namespace": namespace.name}})
	}
	return nil
}

// publishRootCertificate maintains a namespace's kube-root-ca.crt ConfigMap.
func publishRootCertificate(w *state, namespace *object) *Act {
	const name = "kube-root-ca.crt"
	data := fields{"ca.crt": w.options.RootCertificate}
	if namespace.deleting {
		return nil
	}
	published := w.find(configMapKind, namespace.name, name)
	if published == nil {
		note := fields{"kubernetes.io/description": "Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. " +
			"No other usage is guaranteed across distributions of Kubernetes clusters."}
		return w.create(configMapKind, fields{"metadata": fields{"name": name, "namespace": namespace.name, "annotations": note}, "data": data})
	}
	if act := w.patch(published, fields{"data": data}); act != nil && !published.deleting {
		return act
	}
	return nil
}
