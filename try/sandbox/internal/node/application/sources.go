package application

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/observe/facts"
	"stopgap.dev/sandbox/internal/protocol"
)

const sourcesMax = 3

// AddSources adds the settings and the fields of objects that name the host of a call.
func AddSources(call *protocol.Unreachable, campaign *protocol.Campaign, objects []*unstructured.Unstructured) {
	if call.Host == "" {
		return
	}
	host := regexp.QuoteMeta(call.Host)
	if call.Host == localhost { // without the port, it may be an address at which the controller listens
		host = fmt.Sprintf(`(localhost|127\.0\.0\.1)(:%d|$)`, call.Port)
	}
	// The host stands alone, or in a URL, a flag or a connection string.
	namesHost := regexp.MustCompile(`(?i)(^|[\s=@,"'(]|//)` + host + `($|[\s/,;"'?)]|:\d)`).MatchString
	add := func(source string) {
		if len(call.Sources) < sourcesMax && !slices.Contains(call.Sources, source) {
			call.Sources = append(call.Sources, source)
		}
	}
	variables := campaign.GetEnv()
	for _, p := range campaign.GetProcesses() {
		variables = slices.Concat(variables, p.Env)
		if slices.ContainsFunc(slices.Concat(p.Command, p.GetArgs().GetWords(), p.ExtraArgs), namesHost) {
			add("the controller's arguments")
		}
	}
	for _, variable := range variables {
		if name, value, _ := strings.Cut(variable, "="); namesHost(value) {
			add("the variable " + name)
		}
	}
	for _, o := range objects {
		title := o.GetKind() + " " + path.Join(o.GetNamespace(), o.GetName())
		for _, field := range inputsOf(o) {
			if !namesHost(string(field.Text)) {
				continue
			}
			call.IsSecret = call.IsSecret || isCore(o, "Secret")
			if key, isData := strings.CutPrefix(field.Path, "data."); isData {
				add("the key " + strings.ReplaceAll(key, `\.`, ".") + " of " + title)
			} else {
				add(field.Path + " of " + title)
			}
		}
	}
}

// inputsOf returns the fields of an object that may configure a controller.
func inputsOf(o *unstructured.Unstructured) []*protocol.Facts_Field {
	hasDerivedSpec := len(o.GetOwnerReferences()) > 0 && o.Object["spec"] != nil
	if hasDerivedSpec || o.GetKind() == "CustomResourceDefinition" {
		return nil
	}
	return slices.DeleteFunc(facts.OfObject(o, nil, facts.Period{}).Fields, func(field *protocol.Facts_Field) bool {
		isInput := strings.HasPrefix(field.Path, "spec.") || strings.HasPrefix(field.Path, "data.")
		return !isInput || strings.HasSuffix(field.Path, "[#order]")
	})
}
