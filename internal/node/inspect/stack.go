package inspect

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/cluster/submit/calltext"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	maxFrames = 50
	maxText   = 300 // bytes. SDKs send more, so that no secret is cut before it is masked
	maxWords  = 100
)

// readStack checks what a guest has returned as its stack, and masks it.
func readStack(output []byte, secrets []string, p *queue.Payload) (*wire.Stack, error) {
	var first [maxFrames]*wire.StackFrame // a slice would grow without limit
	err := json.Unmarshal(output, &first)
	frames := slices.DeleteFunc(first[:], func(f *wire.StackFrame) bool { return f == nil })
	if err != nil || len(frames) == 0 || slices.ContainsFunc(frames, func(f *wire.StackFrame) bool { return f.File == "" || f.Line == 0 }) {
		return nil, submit.Refuse(wire.CodeConflict, "the function waits, but its SDK does not show its stack")
	}
	known, err := (*redact.Exact)(nil).With(secrets...)
	if err != nil {
		return nil, err
	}
	var texts []string
	hidden := redactedWords(p)
	for _, f := range frames {
		texts = append(texts, f.File, f.Function, f.Code)
		for name, value := range f.Locals {
			if lower := strings.ToLower(value); slices.ContainsFunc(hidden, func(word string) bool { return strings.Contains(lower, word) }) {
				value = "***"
			}
			texts = append(texts, name, value)
		}
	}
	masked := known.Masked(strings.Join(texts, "\n") + "\n") // all at once, because each call reads all secrets
	next := func() (text string) {
		n := len(texts[0])
		if text, masked, texts = masked[:n], masked[n+1:], texts[1:]; n > maxText {
			text = text[:maxText] + "…"
		}
		return strings.ToValidUTF8(text, "")
	}
	stack := &wire.Stack{}
	for _, f := range frames {
		shown := wire.StackFrame{File: next(), Line: f.Line, Function: next(), Code: next(), Locals: map[string]string{}}
		for range f.Locals {
			name := next()
			shown.Locals[name] = next()
		}
		stack.Frames = append(stack.Frames, shown)
	}
	return stack, nil
}

// redactedWords returns a word of each value that a task redacts, because each language quotes the whole value in its own way.
// The empty word, which all texts contain, stands for values that are unknown or too many.
func redactedWords(p *queue.Payload) (words []string) {
	if p.Redact == nil {
		return nil
	}
	counts := map[any]int{}
	for sign, of := range map[int]*queue.Payload{1: p, -1: calltext.Redacted(p)} {
		d := json.NewDecoder(bytes.NewReader(bytes.Join([][]byte{of.Args, of.Kwargs, of.Input, of.Argv}, []byte(" "))))
		d.UseNumber()
		for token, err := d.Token(); err == nil; token, err = d.Token() {
			if _, bracket := token.(json.Delim); !bracket && token != nil && token != "" {
				counts[token] += sign
			}
		}
	}
	for value, n := range counts {
		if n > 0 {
			all := strings.FieldsFunc(fmt.Sprintf("%.40s", fmt.Sprint(value)), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
			words = append(words, strings.ToLower(slices.MaxFunc(append(all, ""), func(a, b string) int { return len(a) - len(b) })))
		}
	}
	if p.Blob != "" || len(counts) == 0 || len(words) > maxWords {
		return []string{""}
	}
	return words
}
