// The kinds of API objects. Each row names the kind's message, its short name for reports, its API
// version and its KindTraits (kind.h). Append a new row, because this order sorts objects.
//
// The including file defines STOPGAP_KIND.

STOPGAP_KIND(PtahSchema, "schema", kGroupVersion, .has_status = true)
STOPGAP_KIND(PtahMigration, "migration", kGroupVersion, .has_status = true)
STOPGAP_KIND(PtahSchemaPlan, "plan", kGroupVersion, .has_status = true, .has_immutable_spec = true)
STOPGAP_KIND(PtahSchemaPlanChunk, "chunk", kGroupVersion, .has_immutable_spec = true)
STOPGAP_KIND(PtahMigrationPlan, "migration-plan", kGroupVersion, .has_immutable_spec = true)
STOPGAP_KIND(PtahSchemaApproval, "approval", kGroupVersion, .has_status = true,
             .has_immutable_spec = true, .creation_order_matters = true)
STOPGAP_KIND(PtahMigrationApproval, "migration-approval", kGroupVersion, .has_status = true,
             .has_immutable_spec = true, .creation_order_matters = true)
STOPGAP_KIND(PtahRealm, "realm", kGroupVersion, .namespaced = false)
STOPGAP_KIND(PtahMigrationRunAcknowledgment, "acknowledgment", kGroupVersion, .has_status = true,
             .has_immutable_spec = true, .creation_order_matters = true)
STOPGAP_KIND(ConfigMap, "configmap", "v1", )
STOPGAP_KIND(Lease, "lease", "coordination.k8s.io/v1", )
STOPGAP_KIND(Job, "job", "batch/v1", .has_status = true)
STOPGAP_KIND(Pod, "pod", "v1", .has_status = true)
STOPGAP_KIND(ServiceAccount, "serviceaccount", "v1", .shapes_pods = true)
STOPGAP_KIND(LimitRange, "limitrange", "v1", .shapes_pods = true)
STOPGAP_KIND(RuntimeClass, "runtimeclass", "node.k8s.io/v1", .namespaced = false,
             .shapes_pods = true)
STOPGAP_KIND(PriorityClass, "priorityclass", "scheduling.k8s.io/v1", .namespaced = false,
             .shapes_pods = true)
STOPGAP_KIND(PtahResultRecord, "record", kGroupVersion, .has_immutable_spec = true,
             .is_optional = true)

#undef STOPGAP_KIND
