package cli

import (
	"regexp"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
)

// ApiRoute matches an endpoint in an error message of the API, such as
// "PUT /v1/workflows/etl".
var ApiRoute = regexp.MustCompile(`\b(GET|PUT|POST|DELETE) /v1/([a-z]+)(/[^\s/,;:)]+)?(/[a-z]+)?`)

// routeCommands contains the command that does the same as an endpoint. NAME
// becomes the name in the path.
var routeCommands = map[string]string{ //nolint:gosec // it contains no credentials
	"PUT modules":        "windrow push PATH",
	"GET modules":        "windrow module show NAME",
	"PUT workflows":      "windrow workflow apply FILE",
	"GET workflows":      "windrow workflow show NAME",
	"GET runs":           "windrow run list",
	"GET backfills":      "windrow backfill list",
	"PUT schedules":      "windrow schedule put NAME",
	"PUT queues":         "windrow queue set NAME",
	"GET queues/dead":    "windrow queue dead NAME",
	"PUT pools":          "windrow queue pool set NAME --slots N",
	"POST assets/events": "windrow asset emit NAME",
	"GET workers":        "windrow cluster worker list",
	"GET cluster":        "windrow cluster status",
	"GET overview":       "windrow status",
	"GET tokens":         "windrow auth token list",
	"POST tokens/rotate": "windrow auth token rotate",
	"PUT webhooks":       "windrow webhook put NAME URL",
	"PUT variables":      "windrow variable put NAME VALUE",
	"PUT secrets":        "windrow secret put NAME",
	"PUT connections":    "windrow connection put NAME URL",
}

// WithCommands replaces the endpoints in an error message of the API by commands.
func WithCommands(text string) string {
	return ApiRoute.ReplaceAllStringFunc(text, func(found string) string {
		part := ApiRoute.FindStringSubmatch(found)
		command, ok := routeCommands[part[1]+" "+part[2]+part[4]]
		if !ok {
			return found
		}
		if name := strings.TrimPrefix(part[3], "/"); name != "" {
			command = strings.Replace(command, "NAME", name, 1)
		}
		return terminal.Quote(command)
	})
}
