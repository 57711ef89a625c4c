resources: [webhooks.yaml]
