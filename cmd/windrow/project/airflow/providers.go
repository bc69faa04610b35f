package airflow

import (
	_ "embed"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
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
func withProviders(req pydeps.Requirements) pydeps.Requirements {
	req = req.Clone()
	for _, name := range airflowNeeds {
		req.Add(name)
	}
	req.Framework = pydeps.Framework{Provided: map[string]string{}, Needs: airflowNeeds, Trimmed: trimmedProviders, Owns: isAirflow}
	for _, name := range airflowParts {
		req.Framework.Provided[name] = airflowVersion
	}
	req.Limits = append(req.Limits, fileset.Lines(testedProviders)...)
	return req
}

// noteProviderPins names the versions of providers that the user has asked for, and does not get.
func noteProviderPins(req pydeps.Requirements, note func(string)) {
	pins := slices.DeleteFunc(req.WithoutHashes().Lines, func(line string) bool {
		return !strings.HasPrefix(pydeps.NameOf(line), providerPrefix) || !strings.ContainsAny(line, "=<") || slices.Contains(fileset.Lines(testedProviders), line)
	})
	if len(pins) > 0 {
		note("using current providers instead of " + strings.Join(pins, ", "))
	}
}

// trimmedProviders lists providers whose dependencies are far larger than a module can be, with the dependencies that are installed.
// Users can list the clients of further services.
var trimmedProviders = map[string][]string{
	providerPrefix + "google": {"gcloud-aio-auth", "gcloud-aio-bigquery", "gcloud-aio-storage", "google-api-core", "google-api-python-client",
		"google-auth", "google-auth-httplib2", "google-cloud-bigquery", "google-cloud-storage", providerPrefix + "common-sql"},
	providerPrefix + "microsoft-azure": {"azure-identity", "azure-storage-blob"},
}

// isAirflow reports whether a requirement names a part of Airflow or a provider.
func isAirflow(line string) bool {
	return strings.HasPrefix(pydeps.NameOf(line), "apache-airflow") && pydeps.NameOf(line) != "apache-airflow-client"
}
