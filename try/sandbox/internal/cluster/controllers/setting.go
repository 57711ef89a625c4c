package controllers

import (
	"slices"
	"strings"
)

// alwaysImitated lists the controllers whose real versions need something that the sandbox lacks: a kubelet's
// heartbeats, the API server's signing key, and a storage driver that expands volumes.
var alwaysImitated = []controller{nodeController, tokenController, volumeBinder}

// Setting is the meaning of the setting cluster-controllers.
type Setting struct {
	Disabled map[string]bool // for Options.Disabled
	// Real has the items of kube-controller-manager's flag --controllers. It is nil if that program does not run.
	Real []string
}

// ParseSetting takes items such as "real" and "-job". Errors: those of Select.
func ParseSetting(items []string) (Setting, error) {
	var names []string
	for _, item := range items {
		if item != "real" {
			names = append(names, strings.TrimPrefix(item, "-"))
		}
	}
	turnedOff, err := Select(names...)
	if err != nil || !slices.Contains(items, "real") {
		return Setting{Disabled: turnedOff}, err
	}
	// All versions accept the aliases. These two controllers only call storage drivers.
	setting := Setting{Disabled: map[string]bool{}, Real: []string{"*", "-attachdetach", "-persistentvolume-expander"}}
	for _, r := range rules {
		isInManager := r.alias != ""
		isReal := isInManager && !turnedOff[r.name] && !slices.Contains(alwaysImitated, r.controller)
		setting.Disabled[r.name] = isReal || turnedOff[r.name]
		if isInManager && !isReal && !slices.Contains(setting.Real, "-"+r.alias) {
			setting.Real = append(setting.Real, "-"+r.alias)
		}
	}
	return setting, nil
}
