apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: apps.example.dev}
spec:
  group: example.dev
  names: {kind: App, plural: apps, singular: app}
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [image, size]
              properties:
                image: {type: string}
                size: {type: integer}
                monitor: {type: boolean}
                tier: {type: string, enum: [basic, premium], default: basic}
                seed: {type: boolean, description: It is used only when the App is created.}
                engine:
                  type: string
                  enum: [heap, tree]
                  default: heap
                  x-kubernetes-validations: [{rule: self == oldSelf}]
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
