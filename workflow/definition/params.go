package definition

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// objectKeywords lists the keywords of JSON Schema that constrain an object.
var objectKeywords = strings.Fields(`type required additionalProperties patternProperties propertyNames unevaluatedProperties
	minProperties maxProperties dependentRequired dependentSchemas allOf anyOf oneOf not if then else const enum`)

// checkParamsSchema refuses a schema that lists parameters at its top level. JSON Schema ignores
// unknown keywords, so their types and defaults would have no effect.
func checkParamsSchema(schema []byte) error {
	var keywords map[string]json.RawMessage
	_ = json.Unmarshal(schema, &keywords) // errors are reported when the schema is compiled
	if keywords["properties"] != nil || keywords["$ref"] != nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(keywords)) {
		isExtension := strings.HasPrefix(name, "$") || strings.HasPrefix(name, "x-")
		isAnnotation := keywords["type"] != nil && (name == "title" || name == "description")
		if !isExtension && !isAnnotation && !slices.Contains(objectKeywords, name) {
			const reason = `must be a JSON Schema that lists the parameters under properties, ` +
				`such as {"type": "object", "properties": {%.80q: {"default": …}}}`
			return wrong("params", fmt.Sprintf(reason, name))
		}
	}
	return nil
}
