# The built-in kinds and fields for which the sandbox behaves as kube-controller-manager does: either this
# package implements them, or no controller of that program acts on them. Any other that a run uses is reported.
#
# A kind has the fields of its spec. A field includes everything below it, unless it is listed with parts, such
# as `strategy.type`. FIELD=VALUE accepts only that value. A template is checked in the objects made from it.
# features.go has the features that depend on more than the presence of a field.
fields:
  CronJob: [concurrencyPolicy, failedJobsHistoryLimit, jobTemplate, schedule, startingDeadlineSeconds,
    successfulJobsHistoryLimit, suspend, timeZone]
  DaemonSet: [minReadySeconds, revisionHistoryLimit, selector, template, updateStrategy.type,
    updateStrategy.rollingUpdate.maxSurge=0, updateStrategy.rollingUpdate.maxUnavailable]
  Deployment: [minReadySeconds, paused, progressDeadlineSeconds, replicas, revisionHistoryLimit, selector,
    strategy.type, strategy.rollingUpdate.maxSurge, strategy.rollingUpdate.maxUnavailable, template]
  Job: [activeDeadlineSeconds, backoffLimit, completionMode, completions, managedBy, manualSelector, parallelism,
    podReplacementPolicy, selector, suspend, template, ttlSecondsAfterFinished]
  Namespace: [finalizers]
  Node: [podCIDR, podCIDRs, providerID, taints, unschedulable]
  PersistentVolume: [accessModes, capacity, claimRef, csi, fc, hostPath, iscsi, local, mountOptions, nfs,
    nodeAffinity, persistentVolumeReclaimPolicy=Delete, persistentVolumeReclaimPolicy=Retain, storageClassName,
    volumeMode]
  PersistentVolumeClaim: [accessModes, resources, selector, storageClassName, volumeMode, volumeName]
  Pod: [affinity, automountServiceAccountToken, containers, dnsConfig, dnsPolicy, enableServiceLinks, hostAliases,
    hostIPC, hostNetwork, hostPID, hostUsers, hostname, imagePullSecrets, initContainers, nodeName, nodeSelector,
    os, overhead, preemptionPolicy, priority, priorityClassName, readinessGates, resources, restartPolicy,
    runtimeClassName, schedulerName, schedulingGates, securityContext, serviceAccount, serviceAccountName,
    setHostnameAsFQDN, shareProcessNamespace, subdomain, terminationGracePeriodSeconds, tolerations,
    topologySpreadConstraints, volumes]
  PodDisruptionBudget: [maxUnavailable, minAvailable, selector, unhealthyPodEvictionPolicy]
  ReplicaSet: [minReadySeconds, replicas, selector, template]
  Service: [allocateLoadBalancerNodePorts, clusterIP, clusterIPs, externalIPs, externalName, externalTrafficPolicy,
    healthCheckNodePort, internalTrafficPolicy, ipFamilies, ipFamilyPolicy, loadBalancerClass, loadBalancerIP,
    loadBalancerSourceRanges, ports, publishNotReadyAddresses, selector, sessionAffinity, sessionAffinityConfig,
    type]
  StatefulSet: [minReadySeconds, ordinals.start, persistentVolumeClaimRetentionPolicy.whenDeleted,
    persistentVolumeClaimRetentionPolicy.whenScaled, podManagementPolicy, replicas, revisionHistoryLimit, selector,
    serviceName, template, updateStrategy.type, updateStrategy.rollingUpdate.maxUnavailable=1,
    updateStrategy.rollingUpdate.partition, volumeClaimTemplates]

# The kinds that are accepted with all their fields. Most are plain data, or concern only the API server.
kinds: [CSIDriver, CSINode, CSIStorageCapacity, ClusterRole, ClusterRoleBinding, ConfigMap, ControllerRevision,
  DeviceClass, EndpointSlice, Endpoints, FlowSchema, IPAddress, Ingress, IngressClass, Lease, LimitRange,
  MutatingAdmissionPolicy, MutatingAdmissionPolicyBinding, ClusterTrustBundle,
  MutatingWebhookConfiguration, NetworkPolicy, PodSecurityPolicy, PodTemplate, PriorityClass,
  PriorityLevelConfiguration, ResourceClaimTemplate, ResourceSlice, Role, RoleBinding, RuntimeClass, Secret,
  ServiceAccount, StorageClass, ValidatingAdmissionPolicyBinding, ValidatingWebhookConfiguration]

# The features of these kinds are missing even with the real kube-controller-manager, because they need a
# signing key, a storage driver, a scheduler or a kubelet.
beyondManager: [CertificateSigningRequest, PersistentVolume, PersistentVolumeClaim, Pod, ResourceClaim,
  VolumeAttachment, VolumeAttributesClass]
