package main

import (
	"encoding/json"
	"net/url"
	"runtime/debug"
	"strings"
	"time"
)

// sbom is a software bill of materials in CycloneDX format.
type sbom struct {
	Format      string      `json:"bomFormat"`
	SpecVersion string      `json:"specVersion"`
	Version     int         `json:"version"`
	Metadata    metadata    `json:"metadata"`
	Components  []component `json:"components"`
}

type metadata struct {
	Timestamp time.Time `json:"timestamp"`
	Component component `json:"component"`
}

type component struct {
	Type    string `json:"type"`
	Name    string `json:"name"`
	Version string `json:"version"`
	URL     string `json:"purl"`
}

// newSBOM lists the modules that Go recorded in a binary, and the standard library.
func newSBOM(r release, info *debug.BuildInfo) ([]byte, error) {
	components := []component{newComponent("library", "stdlib", strings.TrimPrefix(info.GoVersion, "go"))}
	for _, module := range info.Deps {
		if module.Replace != nil {
			module = module.Replace
		}
		components = append(components, newComponent("library", module.Path, module.Version))
	}
	return json.MarshalIndent(sbom{
		Format:      "CycloneDX",
		SpecVersion: "1.5",
		Version:     1,
		Metadata:    metadata{r.created, newComponent("application", info.Main.Path, r.version)},
		Components:  components,
	}, "", "  ")
}

func newComponent(kind, name, version string) component {
	// Package URLs of Go modules are in lower case.
	return component{kind, name, version, "pkg:golang/" + strings.ToLower(name) + "@" + url.QueryEscape(version)}
}
