package chart

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
)

// offered has the server's version for each value of the key `kubernetes`, the preferred one first: those
// that tools/install downloads precede those that it builds.
var offered = []string{
	"1.34.3", "1.33.4", "1.32.3", "1.31.4", "1.30.3", "1.29.4", "1.25.3", "1.24.3", "1.23.6", "1.22.4", "1.21.2",
	newest, "1.37.4",
}

// newest also stands for a server that prints no version.
const newest = "1.38.0"

// errExcluded is in the error of a chart whose kubeVersion excludes the server's version.
var errExcluded = errors.New("the chart's kubeVersion")

// VersionError says that a chart cannot be installed because of the server's version.
type VersionError struct {
	// Alternative is a value of the key `kubernetes` that the chart accepts, or empty if there is none.
	Alternative string

	cause     error
	hasAssets bool
}

func (e *VersionError) Error() string {
	setKey := fmt.Sprintf("set `kubernetes: '%s'`", e.Alternative)
	remedy := setKey
	switch {
	case e.Alternative == "":
		remedy = "set KUBEBUILDER_ASSETS to a directory with a kube-apiserver that it accepts"
	case e.hasAssets:
		remedy = "change KUBEBUILDER_ASSETS, or unset it and " + setKey
	}
	return fmt.Sprintf("%v; %s", e.cause, remedy)
}

// serverVersion returns a version such as "1.34.3".
func serverVersion(o Options) (string, error) {
	if o.Assets != "" {
		version, err := apiserver.VersionIn(context.Background(), o.Assets)
		if version == "" {
			version = newest
		}
		return version, err
	}
	at := slices.IndexFunc(offered, func(version string) bool { return settingOf(version) == o.Kubernetes })
	if at < 0 {
		return "", fmt.Errorf("%q is no version of Kubernetes that Stopgap offers", o.Kubernetes)
	}
	return offered[at], nil
}

// settingOf returns "1.34" for "1.34.3".
func settingOf(offeredVersion string) string {
	return offeredVersion[:strings.LastIndexByte(offeredVersion, '.')]
}

// explain returns a VersionError if the server's version has caused a failure, and otherwise that failure.
// It tries the other versions, because a template can refuse a version too.
func explain(failure error, server string, o Options) error {
	o.Warnings = io.Discard
	explained := &VersionError{cause: failure, hasAssets: o.Assets != ""}
	isExcluded := errors.Is(failure, errExcluded)
	if !isExcluded {
		explained.cause = fmt.Errorf("the chart fails with Kubernetes %s: %w", server, failure)
	}
	for _, version := range offered {
		_, err := renderFor(version, o)
		if err == nil {
			explained.Alternative = settingOf(version)
			return explained
		}
		if explained.Alternative == "" && !errors.Is(err, errExcluded) {
			explained.Alternative = settingOf(version) // the chart has a second problem, such as a missing value
		}
	}
	if isExcluded {
		return explained
	}
	return failure
}
