# The base for deploying the manager. See docs/operator.md#deploying for the overlay.
resources: [crd, rbac, webhook, manager]
