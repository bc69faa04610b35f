package project

import (
	_ "embed"
	"fmt"
	"slices"
)

// airflowVersion is the version of Airflow that the SDK is for providers. No index has a package with it.
const airflowVersion = "3.2.0+windrow"

// airflowParts lists the packages that the SDK replaces.
var airflowParts = []string{"apache-airflow", "apache-airflow-core", "apache-airflow-task-sdk"}

// airflowNeeds lists what Airflow brings, and the SDK or its standard provider imports.
var airflowNeeds = []string{"apache-airflow-providers-standard", "apache-airflow-providers-common-compat", "anyio", "asgiref", "attrs", "croniter",
	"deprecated", "jinja2", "lazy-object-proxy", "packaging", "pendulum", "sqlalchemy", "tenacity"}

// testedProviders has the versions of the providers with which the SDK is tested, in the format of requirements.txt.
//
//go:embed providers.txt
var testedProviders []byte

// withProviders adds Airflow's standard provider, and lets providers be installed without Airflow. The requirements must not
// contain Airflow itself, or versions of providers.
func withProviders(req requirements) requirements {
	req = req.clone()
	for _, name := range airflowNeeds {
		req.add(name)
	}
	for _, name := range airflowParts {
		req.limits = append(req.limits, name+"=="+airflowVersion)
	}
	req.limits = append(req.limits, requirementLines(testedProviders)...)
	return req
}

// replaceAirflow lets the installer choose empty packages for Airflow, if withProviders has asked for that.
func (r *resolver) replaceAirflow() error {
	for _, name := range airflowParts {
		d := &distribution{name: name, version: airflowVersion}
		if !slices.Contains(r.req.limits, d.pin()) {
			continue
		}
		d.metadata = fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\nVersion: %s\n", name, airflowVersion)
		r.found[d.pin()] = d
		if err := r.represent(&r.req, d); err != nil {
			return err
		}
	}
	return nil
}
