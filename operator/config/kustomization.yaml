# The base for deploying the manager. See docs/operator/manager.md#deploying for the overlay.
resources: [crd, rbac, webhook, manager]
