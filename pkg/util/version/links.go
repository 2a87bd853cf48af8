package version

import (
	"regexp"
	"strings"
)

const repository = "https://github.com/capmgr/capmgr"

var (
	releaseVersion = regexp.MustCompile(`^v\d+\.\d+\.\d+$`)
	// fileToRead matches the path of a documentation page or an IAM policy in the repository, with an optional line number.
	fileToRead = regexp.MustCompile(`(^|[\s(])((?:docs|deploy)/[\w/-]+\.(?:md|json))(?::(\d+))?`)
	oneCRD     = regexp.MustCompile(` (deploy/chart/crds/[\w.]+\.yaml)`)
)

// IsRelease reports whether this version has a published chart and images.
func IsRelease() bool { return releaseVersion.MatchString(Get()) }

// CloneCommand returns the command that fetches the files of this version.
func CloneCommand() string { return cloneCommand(Get()) }

func cloneCommand(version string) string {
	if releaseVersion.MatchString(version) {
		return "git clone --branch " + version + " " + repository
	}
	return "git clone " + repository
}

// WithLinks replaces repository paths in a text with URLs, for users who have no checkout. Only releases have a published chart, so
// other versions keep the path of the chart.
func WithLinks(text string) string { return withLinks(text, Get()) }

func withLinks(text, version string) string {
	ref := "main"
	if releaseVersion.MatchString(version) {
		ref = version
		text = oneCRD.ReplaceAllString(text, " https://raw.githubusercontent.com/capmgr/capmgr/"+version+"/$1")
		text = strings.NewReplacer(
			" deploy/chart/crds", " "+repository+"/releases/download/"+version+"/capmgr-crds.yaml",
			" deploy/chart ", " oci://ghcr.io/capmgr/charts/capmgr --version "+version[1:]+" ").Replace(text)
	}
	return fileToRead.ReplaceAllStringFunc(text, func(path string) string {
		return strings.TrimSuffix(fileToRead.ReplaceAllString(path, "${1}"+repository+"/blob/"+ref+"/${2}#L${3}"), "#L")
	})
}
