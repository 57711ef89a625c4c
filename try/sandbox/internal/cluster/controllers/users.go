package controllers

import (
	"slices"

	rbac "k8s.io/api/rbac/v1"
	"k8s.io/apiserver/pkg/authentication/user"
)

// User is the sender of a request, as admission sees it. The zero value is an administrator.
type User struct {
	Name  string
	Group string // may be empty; the API server adds system:authenticated, and the groups of a ServiceAccount
}

// SystemAccount returns the user of a ServiceAccount in kube-system. With --use-service-account-credentials, which
// kubeadm sets, nearly each controller of kube-controller-manager has one.
// See https://kubernetes.io/docs/reference/access-authn-authz/rbac/#controller-roles.
func SystemAccount(name string) User { return User{Name: "system:serviceaccount:kube-system:" + name} }

// users lacks the kubelet, whose user depends on the node, and the cleanup tool, which is no part of Kubernetes.
var users = map[controller]User{
	garbageCollector:      SystemAccount("generic-garbage-collector"),
	namespaceController:   SystemAccount("namespace-controller"),
	accountController:     SystemAccount("service-account-controller"),
	tokenController:       {Name: user.KubeControllerManager},
	certificatePublisher:  SystemAccount("root-ca-cert-publisher"),
	deploymentController:  SystemAccount("deployment-controller"),
	replicaSetController:  SystemAccount("replicaset-controller"),
	statefulSetController: SystemAccount("statefulset-controller"),
	daemonSetController:   SystemAccount("daemon-set-controller"),
	cronJobController:     SystemAccount("cronjob-controller"),
	jobController:         SystemAccount("job-controller"),
	ttlController:         SystemAccount("ttl-after-finished-controller"),
	nodeController:        SystemAccount("node-controller"),
	ephemeralController:   SystemAccount("ephemeral-volume-controller"),
	volumeBinder:          SystemAccount("persistent-volume-binder"),
	claimProtector:        SystemAccount("pvc-protection-controller"),
	volumeProtector:       SystemAccount("pv-protection-controller"),
	sliceController:       SystemAccount("endpointslice-controller"),
	endpointsController:   SystemAccount("endpoint-controller"),
	disruptionController:  SystemAccount("disruption-controller"),
	loadBalancer:          SystemAccount("service-controller"),
	provisioner:           SystemAccount("persistent-volume-binder"), // as for an in-tree volume plugin
	scheduler:             {Name: user.KubeScheduler},
}

// podCollector ends the Pods that have no kubelet.
var podCollector = SystemAccount("pod-garbage-collector")

// userFor returns the sender of one of the controller's requests.
func (c controller) userFor(act *Act) User {
	if c != kubelet {
		return users[c]
	}
	node := act.Name
	if act.Kind == podKind.Kind {
		node = text(act.target.spec, "nodeName")
	}
	if node == "" {
		return podCollector
	}
	return User{Name: "system:node:" + node, Group: user.NodesGroup}
}

// Subjects returns the users of the requests of Next, in a fixed order. Their default roles do not suffice, because
// the imitation often patches an object that the real controller updates.
func Subjects() []rbac.Subject {
	subjects := []rbac.Subject{{Kind: rbac.GroupKind, Name: user.NodesGroup}, {Kind: rbac.UserKind, Name: podCollector.Name}}
	for _, r := range rules {
		subject := rbac.Subject{Kind: rbac.UserKind, Name: users[r.controller].Name}
		if subject.Name != "" && !slices.Contains(subjects, subject) {
			subjects = append(subjects, subject)
		}
	}
	return subjects
}
