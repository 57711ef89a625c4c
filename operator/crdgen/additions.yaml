# The parts of the CRDs that the protos do not express. See docs/lifecycle/objects.md.
#
# A key is a message or `Message.jsonField`, whose schema it extends, or a resource, whose version
# it extends. There are no defaults: the lifecycle applies its own, as it does in the simulator.

# Every duration field. The manager reads whole seconds only.
duration: {maxLength: 24, pattern: '^([0-9]{1,5}[hms])+$'}

TargetSpec:
  required: [engine, urlFrom]
  x-kubernetes-validations:
    - rule: has(self.coordinationKey) != has(self.realmRef)
      message: set exactly one of coordinationKey and realmRef
TargetSpec.coordinationKey: {pattern: '^[a-z0-9._:/-]{1,253}$'}
RealmReference: {required: [name]}
SecretKeySelector: {required: [name, key]}
ConfigMapKeySelector: {required: [name, key]}
ArtifactSpec: {required: [ociRef]}
RegistryAuthSource.mode: {enum: [Environment, DockerConfigJSON]}
ExecutionSpec.activeDeadlineSeconds: {minimum: 30, maximum: 86400}
ResourceRequirements.requests: &quantities
  additionalProperties:
    type: string
    maxLength: 16
    pattern: '^([0-9]*[.])?[0-9]+([numkMGTP]|[KMGTP]i|[eE][0-9])?$'
ResourceRequirements.limits: *quantities
PodMetadata.labels: {maxProperties: 16}
PodMetadata.annotations: {maxProperties: 16}

PtahSchemaSpec: {required: [target, desired]}
PtahSchemaSpec.interval: &interval
  x-kubernetes-validations:
    - rule: duration(self) >= duration('10s') && duration(self) <= duration('24h')
      message: must be between 10s and 24h
SchemaPolicy.apply: &apply {enum: [Never, OnApproval, Always]}
PtahSchemaApprovalSpec: {required: [schemaRef, planRef]}

PtahMigrationSpec: {required: [target, artifact]}
PtahMigrationSpec.interval: *interval
MigrationPolicy.apply: *apply
MigrationPolicy.lockTimeout:
  x-kubernetes-validations:
    - rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
      message: must be between 1s and 1h
PtahMigrationApprovalSpec: {required: [migrationRef, planRef]}
PtahMigrationRunAcknowledgmentSpec: {required: [migrationRef, operationID]}

PtahRealmSpec: {required: [engine, namespaces]}
PtahRealmSpec.engine:
  maxLength: 63
  x-kubernetes-validations:
    - rule: self == oldSelf
      message: is immutable
PtahRealmSpec.namespaces: {minItems: 1, maxItems: 256}

ptahschemas: &columns
  additionalPrinterColumns:
    - {name: Phase, type: string, jsonPath: .status.phase}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Plan, type: string, jsonPath: .status.plan.name}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
ptahmigrations: *columns
