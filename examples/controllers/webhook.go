package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

// addWebhook serves webhook.yaml. Like many real webhooks, it calls the API.
func addWebhook(mgr manager.Manager) {
	admit := func(ctx context.Context, request admission.Request) admission.Response {
		log.FromContext(ctx).Info("admitting") // with the review's UID
		if err := mgr.GetAPIReader().Get(ctx, client.ObjectKey{Name: request.Namespace}, &corev1.Namespace{}); err != nil {
			return admission.Denied(err.Error())
		}
		return admission.Allowed("")
	}
	mgr.GetWebhookServer().Register("/admit", &admission.Webhook{Handler: admission.HandlerFunc(admit)})
}
