package python

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"os"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/mail/mailbox"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// checkAttachments verifies that windrow.mail delivers each attachment unchanged, or fails and names the fix.
// The connection "post" must lead to the mailbox.
func checkAttachments(t *testing.T, c *windrow.Client, post *mailbox.Server) {
	t.Helper()
	send := func(attachments any) *wire.Task {
		t.Helper()
		kwargs := map[string]any{"connection": "post", "to": "ann@example.com", "subject": "Files", "attachments": attachments}
		task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "windrow.mail", Kwargs: windrow.JSON(kwargs)})
		if err != nil {
			t.Fatal(err)
		}
		return task
	}
	for attachments, fix := range map[string]string{
		`{"a.csv": {"item": {"0": "tea"}}}`: `to_dict("records")`, // a DataFrame
		`{"a.csv": [[1], {"n": 1}]}`:        "every row",
		`{"a.html": [1]}`:                   "pass a string",
		`{"a.png": "iVBORw0KGgo="}`:         "base64",
		`{"a.png": {"base64": "a b!cd"}}`:   "b64encode",
	} {
		if task := send(json.RawMessage(attachments)); task.Error == nil || !strings.Contains(task.Error.Message, fix) {
			t.Errorf("%s: got the error %+v, want one with %q", attachments, task.Error, fix)
		}
	}

	attachments, want := awkwardAttachments(t)
	attachments["rows.CSV"], want["rows.CSV"] = json.RawMessage(`[{"a": "007", "b": ["x"]}]`), "a,b\r\n007,\"[\"\"x\"\"]\"\r\n"
	before := len(post.Mails())
	for range 2 {
		if task := send(attachments); task.Error != nil {
			t.Fatalf("%+v", task.Error)
		}
	}
	first, second := post.Mails()[before], post.Mails()[before+1]
	if _, err := first.Header.Date(); err != nil {
		t.Errorf("read the header Date: %v", err)
	}
	if id := first.Header.Get("Message-ID"); !strings.HasSuffix(id, "@example.com>") || id == second.Header.Get("Message-ID") {
		t.Errorf("the Message-ID %q is invalid or not unique", id)
	}
	received := attachmentsOf(t, first)
	for name, content := range want {
		if got, ok := received[name]; !ok || got != content {
			t.Errorf("%s contains %q, want %q", name, got, content)
		}
	}
}

// awkwardAttachments returns attachments that programs tend to change, and the content that each must have.
func awkwardAttachments(t *testing.T) (attachments map[string]any, contents map[string]string) {
	t.Helper()
	text, err := os.ReadFile("../../suite/awkward-values.json")
	if err != nil {
		t.Fatal(err)
	}
	var awkward struct {
		Strings []string
		Bytes   [][]byte `json:"bytes_base64"`
	}
	if err := json.Unmarshal(text, &awkward); err != nil {
		t.Fatal(err)
	}
	attachments, contents = map[string]any{}, map[string]string{}
	for i, value := range awkward.Strings {
		name := fmt.Sprintf("%d.txt", i)
		attachments[name], contents[name] = value, value
	}
	for i, value := range awkward.Bytes {
		name := fmt.Sprintf("%d.png", i)
		attachments[name], contents[name] = map[string][]byte{"base64": value}, string(value)
	}
	return attachments, contents
}

// attachmentsOf returns the decoded attachments of a mail by file name.
func attachmentsOf(t *testing.T, mail mailbox.Mail) map[string]string {
	t.Helper()
	_, params, err := mime.ParseMediaType(mail.Header.Get("Content-Type"))
	if err != nil {
		t.Fatal(err)
	}
	attachments := map[string]string{}
	parts := multipart.NewReader(strings.NewReader(mail.Text), params["boundary"])
	for part, err := parts.NextPart(); err == nil; part, err = parts.NextPart() {
		if part.FileName() == "" {
			continue
		}
		content, err := io.ReadAll(base64.NewDecoder(base64.StdEncoding, part))
		if err != nil {
			t.Fatal(err)
		}
		attachments[part.FileName()] = string(content)
	}
	return attachments
}
