package podfiles

import (
	"fmt"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// serviceVariables returns those that a kubelet sets for the Services in a Pod's namespace.
// See: https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables
func (s sources) serviceVariables() (map[string]string, error) {
	variables := map[string]string{}
	for _, o := range s {
		if o.GetKind() != "Service" || o.GetAPIVersion() != "v1" {
			continue
		}
		var service core.Service
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &service); err != nil {
			return nil, fmt.Errorf("the Service %s: %w", o.GetName(), err)
		}
		if address := service.Spec.ClusterIP; address != "" && address != core.ClusterIPNone {
			addService(service, variables)
		}
	}
	return variables, nil
}

func addService(service core.Service, variables map[string]string) {
	set := func(suffix string, value any) {
		name := strings.ReplaceAll(service.Name+"_"+suffix, "-", "_")
		variables[strings.ToUpper(name)] = fmt.Sprint(value)
	}
	address := service.Spec.ClusterIP
	set("SERVICE_HOST", address)
	for i, port := range service.Spec.Ports {
		protocol := strings.ToLower(string(port.Protocol))
		url := fmt.Sprintf("%s://%s:%d", protocol, address, port.Port)
		if i == 0 {
			set("SERVICE_PORT", port.Port)
			set("PORT", url)
		}
		if port.Name != "" {
			set("SERVICE_PORT_"+port.Name, port.Port)
		}
		link := fmt.Sprintf("PORT_%d_%s", port.Port, protocol)
		set(link, url)
		set(link+"_PROTO", protocol)
		set(link+"_PORT", port.Port)
		set(link+"_ADDR", address)
	}
}
