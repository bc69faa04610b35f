package auth

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"
)

// StoredToken holds what the cluster stores about a token, besides its SHA-256.
type StoredToken struct {
	Name       string    `json:"name"`
	Role       string    `json:"role"`
	Rights     []string  `json:"rights,omitempty"` // in addition to those of the role
	Namespaces []string  `json:"namespaces"`
	CreatedBy  string    `json:"created_by,omitempty"` // see Access.User
	CreatorID  string    `json:"creator_id,omitempty"` // empty for the administrator's token
	CreatedAt  time.Time `json:"created_at"`
	ExpiresAt  time.Time `json:"expires_at,omitzero"`
	LastUsedAt time.Time `json:"last_used_at,omitzero"`

	// Person is set if the token is the sign-in of a person. Only then it can have MoreRoles.
	Person    bool        `json:"person,omitempty"`
	MoreRoles []GivenRole `json:"more_roles,omitempty"`
	// Code is the SHA-256 of a code. Until the program that signs in has sent the code, the token allows nothing.
	Code string `json:"code,omitempty"`
}

// GivenRole is a role in some namespaces, as it is stored.
type GivenRole struct {
	Role       string   `json:"role"`
	Namespaces []string `json:"namespaces"`
}

// ReadStoredToken decodes a stored record.
func ReadStoredToken(body []byte) (*StoredToken, error) {
	var r StoredToken
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, fmt.Errorf("read the record of a token: %w", err)
	}
	return &r, nil
}

// Access returns what the token with this record allows.
func (r *StoredToken) Access(id string) (*Access, error) {
	extra, err := RightsOf(r.Rights)
	if err != nil {
		return nil, fmt.Errorf("rights %w", err)
	}
	a := &Access{ID: id, Name: r.Name, Person: r.Person, ExpiresAt: r.ExpiresAt}
	for _, given := range append([]GivenRole{{r.Role, r.Namespaces}}, r.MoreRoles...) {
		role, err := RoleOf(given.Role)
		if err != nil {
			return nil, fmt.Errorf("role %w", err)
		}
		a.Grants = append(a.Grants, Grant{Role: role.Name, Rights: role.Rights | extra, Namespaces: given.Namespaces})
	}
	return a, nil
}

// ID returns the id of the token, which is the start of its SHA-256. The cluster finds the
// token by it, and it reveals nothing about the token.
func (t *Token) ID() string { return hex.EncodeToString(t.sum[:8]) }
