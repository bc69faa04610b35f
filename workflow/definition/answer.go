package definition

import (
	"bytes"
	"encoding/json"

	"github.com/windrow-dev/windrow/queue/schema"
)

// CheckAnswer checks the answer to an approval, and returns the result of the step. form is nil if the approval has none.
//
// Unless the form has no field "approved", the result is an object in which that field is true or false. Later steps
// would take anything else for an approval. Without a form, true and false are short for such an object.
// The error is a *wire.FieldError for the given field.
func CheckAnswer(field string, form *schema.Schema, answer []byte) (result []byte, err error) {
	if form != nil {
		answer, err = form.Answer(field, answer)
		if err != nil || !form.HasProperty("approved") {
			return answer, err
		}
	} else if isBool(answer) {
		return json.Marshal(map[string]json.RawMessage{"approved": answer})
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(answer, &fields) != nil || !isBool(fields["approved"]) {
		return nil, wrong(field, `neither approves nor rejects: use {"approved": true} or {"approved": false}`)
	}
	return answer, nil
}

func isBool(value []byte) bool {
	text := string(bytes.TrimSpace(value))
	return text == "true" || text == "false"
}
