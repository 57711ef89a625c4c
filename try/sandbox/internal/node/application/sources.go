package application

import (
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/observe/facts"
	"stopgap.dev/sandbox/internal/protocol"
)

const sourcesMax = 3

// schemes has the protocol and the default port of a URL.
var schemes = map[string]struct {
	protocol protocol.Unreachable_Protocol
	port     uint32
}{
	"http":       {protocol.Unreachable_HTTP, 80},
	"https":      {protocol.Unreachable_TLS, 443},
	"postgres":   {protocol.Unreachable_POSTGRES, 5432},
	"postgresql": {protocol.Unreachable_POSTGRES, 5432},
}

var anyURL = regexp.MustCompile(`[a-z]+://[^\s"',;]+`)

// setting is a text that may configure a controller.
type setting struct {
	source   string // such as "the variable HOST"
	text     string
	isSecret bool
}

// AddSources adds the settings and the fields of objects that name the host of a call.
func AddSources(call *protocol.Unreachable, campaign *protocol.Campaign, objects []*unstructured.Unstructured) {
	for _, one := range settingsNaming(call, campaign, objects) {
		call.IsSecret = call.IsSecret || one.isSecret
		if len(call.Sources) < sourcesMax && !slices.Contains(call.Sources, one.source) {
			call.Sources = append(call.Sources, one.source)
		}
	}
}

// AddFromURLs takes the port and the protocol of a call from a URL in those sources, unless a Probe has observed them.
// A Probe sees neither if the controller itself listens at that port.
func AddFromURLs(call *protocol.Unreachable, campaign *protocol.Campaign, objects []*unstructured.Unstructured) {
	for _, one := range settingsNaming(call, campaign, objects) {
		address, err := url.Parse(anyURL.FindString(one.text))
		if err != nil || !strings.EqualFold(address.Hostname(), call.Host) {
			continue
		}
		scheme := schemes[address.Scheme]
		if port, err := strconv.ParseUint(address.Port(), 10, 16); err == nil {
			scheme.port = uint32(port)
		}
		if call.Port == 0 {
			call.Port = scheme.port
		}
		if call.Port == scheme.port && call.Protocol == protocol.Unreachable_UNKNOWN {
			call.Protocol = scheme.protocol
		}
	}
}

// settingsNaming returns the settings that have the host of a call.
func settingsNaming(call *protocol.Unreachable, campaign *protocol.Campaign, objects []*unstructured.Unstructured) []setting {
	if call.Host == "" {
		return nil
	}
	host := regexp.QuoteMeta(call.Host)
	if call.Host == localhost { // without the port, it may be an address at which the controller listens
		host = fmt.Sprintf(`(localhost|127\.0\.0\.1)(:%d|$)`, call.Port)
	}
	// The host stands alone, or in a URL, a flag or a connection string.
	namesHost := regexp.MustCompile(`(?i)(^|[\s=@,"'(]|//)` + host + `($|[\s/,;"'?)]|:\d)`).MatchString
	return slices.DeleteFunc(settingsOf(campaign, objects), func(one setting) bool { return !namesHost(one.text) })
}

func settingsOf(campaign *protocol.Campaign, objects []*unstructured.Unstructured) (all []setting) {
	variables := campaign.GetEnv()
	for _, p := range campaign.GetProcesses() {
		variables = slices.Concat(variables, p.Env)
		for _, word := range slices.Concat(p.Command, p.GetArgs().GetWords(), p.ExtraArgs) {
			all = append(all, setting{source: "the controller's arguments", text: word})
		}
	}
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		all = append(all, setting{source: "the variable " + name, text: value})
	}
	for _, o := range objects {
		title := o.GetKind() + " " + path.Join(o.GetNamespace(), o.GetName())
		for _, field := range inputsOf(o) {
			place := field.Path
			if key, isData := strings.CutPrefix(field.Path, "data."); isData {
				place = "the key " + strings.ReplaceAll(key, `\.`, ".")
			}
			all = append(all, setting{source: place + " of " + title, text: string(field.Text), isSecret: isCore(o, "Secret")})
		}
	}
	return all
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
