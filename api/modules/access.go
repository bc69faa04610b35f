package modules

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// maxAccess limits the values of each parameter that declares access.
const maxAccess = 100

// requestedAccess returns the capabilities that ?connection=, ?secret= and ?network= declare, sorted.
func requestedAccess(req *endpoint.Request) (capabilities []string, err error) {
	for _, kind := range []string{"connection", "network", "secret"} {
		values := req.HTTP.Context().QueryArgs().PeekMulti(kind)
		if len(values) > maxAccess {
			return nil, endpoint.FieldError(kind, fmt.Sprintf("has more than %d values", maxAccess))
		}
		for _, value := range values {
			if len(value) == 0 || bytes.ContainsAny(value, ", ") {
				return nil, endpoint.FieldError(kind, "must be one name: repeat the parameter for several")
			}
			capabilities = append(capabilities, kind+":"+string(value))
		}
	}
	slices.Sort(capabilities)
	return slices.Compact(capabilities), nil
}

// setAccess gives capabilities to all tasks of a component. From then on, they are checked like those of a manifest.
func setAccess(m *wire.Module, capabilities []string) error {
	if len(capabilities) == 0 {
		return nil
	}
	parameter, _, _ := strings.Cut(capabilities[0], ":")
	if !m.Component {
		return endpoint.FieldError(parameter, "is only for components, such as those for wasm32-wasip2: other modules declare access in their code")
	}
	if declaresAccess(m) {
		return endpoint.FieldError(parameter, "the component also declares capabilities through windrow:task: declare its access in only one place")
	}
	for i := range m.Tasks {
		m.Tasks[i].Capabilities = capabilities
	}
	return nil
}

func declaresAccess(m *wire.Module) bool {
	return slices.ContainsFunc(m.Tasks, func(t wire.ModuleTask) bool { return len(t.Capabilities) > 0 })
}
