// Package secret reads secrets and connections with their credentials. It decides which
// of them a task can use. It runs on servers, which have the key; values leave them
// only for the attempts that need them.
package secret

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Documents reads the newest documents, as the state machine does.
type Documents interface {
	Document(kind, namespace, name string, version uint32) (command.Document, bool)
	// Documents returns up to limit documents of a kind by name, after the given one.
	Documents(kind, namespace, after string, limit int) []command.Document
}

// Store reads secrets and connections. The errors of its methods are for users: they
// contain no secrets. They wrap keyring.ErrUnknownKey if another server may be able to answer.
type Store struct {
	Documents Documents
	Keys      *keyring.Keyring
	Log       *slog.Logger

	manifests   cache[*manifest]
	connections cache[*command.Connection]
	starters    cache[*submit.Starter] // of workflows
	targets     cache[*Target]
}

// Value decrypts a secret.
func (s *Store) Value(namespace, name string) (string, error) {
	return s.value(&reader{from: s.Documents}, namespace, name)
}

func (s *Store) value(r *reader, namespace, name string) (string, error) {
	body, err := readSecret(r, namespace, name)
	if err != nil {
		return "", err
	}
	return s.decryptSecret(body, namespace, name)
}

func readSecret(r *reader, namespace, name string) (*command.Secret, error) {
	d, ok := r.document(documentKey{kind: command.KindSecret, namespace: namespace, name: name})
	if !ok {
		return nil, fmt.Errorf("no secret %.255s in namespace %q", name, namespace)
	}
	var body command.Secret
	if err := json.Unmarshal(d.Body, &body); err != nil {
		return nil, fmt.Errorf("secret %s cannot be read", name)
	}
	return &body, nil
}

const shareKeys = "run windrow cluster secrets-key rotate, which gives all servers the same keys"

func (s *Store) decryptSecret(body *command.Secret, namespace, name string) (string, error) {
	raw, err := s.Keys.Open(body.Sealed, command.KindSecret, namespace, name)
	if err != nil {
		return "", fmt.Errorf("secret %s cannot be decrypted (%w): %s", name, err, shareKeys)
	}
	return string(raw), nil
}

// Seal encrypts a secret for the object that the names identify.
func (s *Store) Seal(secret []byte, to ...string) (string, error) {
	sealed, err := s.Keys.Seal(secret, to...)
	return sealed, keyError(err)
}

// Unseal decrypts what Seal has encrypted for the same names.
func (s *Store) Unseal(sealed string, to ...string) ([]byte, error) {
	secret, err := s.Keys.Open(sealed, to...)
	return secret, keyError(err)
}

// keyError tells the client which key this server lacks.
func keyError(err error) error {
	switch {
	case errors.Is(err, keyring.ErrNoKey):
		return refusal.New(wire.CodeNoSecretsKey, "%v", err)
	case errors.Is(err, keyring.ErrUnknownKey):
		return refusal.New(wire.CodeNoSecretsKey, "the stored secret was %v; add that key, or send the secret and the headers again", err)
	}
	return err
}

// KeyOf returns the id of the key that encrypts the secrets of a document, or nothing if it has
// none.
func KeyOf(d *command.Document) string { return keyring.KeyOf(sealedIn(d)) }

// sealedIn returns the encrypted secrets of a document.
func sealedIn(d *command.Document) string {
	var body struct {
		Sealed string `json:"sealed"`
	}
	_ = json.Unmarshal(d.Body, &body) // the API has written it
	return body.Sealed
}

// Reencrypt encrypts the secrets of a document again, with the key that encrypts now. It
// returns nothing if this key has encrypted them.
func (s *Store) Reencrypt(d *command.Document) (body []byte, err error) {
	old := sealedIn(d)
	if old == "" || keyring.KeyOf(old) == s.Keys.Encrypting() {
		return nil, nil
	}
	owner, err := ownerOf(d)
	if err != nil {
		return nil, err
	}
	secret, err := s.Keys.Open(old, owner...)
	if err != nil {
		return nil, err
	}
	sealed, err := s.Keys.Seal(secret, owner...)
	if err != nil {
		return nil, err
	}
	return bytes.Replace(d.Body, []byte(old), []byte(sealed), 1), nil // JSON escapes none of its characters
}

// ownerOf returns the names to which the secrets of a document are bound.
func ownerOf(d *command.Document) ([]string, error) {
	owner := []string{d.Kind, d.Namespace, d.Name}
	var target interface{ Target() string }
	switch d.Kind {
	case command.KindConnection:
		target = &command.Connection{}
	case command.KindWebhook:
		target = &command.Webhook{}
	default:
		return owner, nil
	}
	if err := json.Unmarshal(d.Body, target); err != nil {
		return nil, fmt.Errorf("read the %s %s: %w", d.Kind, d.Name, err)
	}
	return append(owner, target.Target()), nil
}
