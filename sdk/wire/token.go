package wire

// Token is an access token, without its text.
type Token struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	// Role is viewer, submitter, developer, operator, namespace_admin,
	// cluster_admin or metrics.
	Role string `json:"role"`
	// Rights are those that the token has in addition to its role.
	Rights []string `json:"rights,omitempty"`
	// Namespaces are those that the token gives access to; ["*"] means all.
	Namespaces []string `json:"namespaces"`
	// Person means that somebody has signed in, so the name is verified. Only such tokens
	// can have MoreRoles in addition to Role.
	Person    bool        `json:"person,omitempty"`
	MoreRoles []GivenRole `json:"more_roles,omitempty"`
	CreatedBy string      `json:"created_by,omitempty"` // the person, or token:NAME, that created it
	CreatedAt Time        `json:"created_at"`
	ExpiresAt Time        `json:"expires_at,omitzero"`
	// LastUsedAt can be up to 10 minutes old.
	LastUsedAt Time `json:"last_used_at,omitzero"`
}

// TokenSettings is the body of POST /v1/tokens.
type TokenSettings struct {
	// Token is the text of the new token: "wrt_" and at least 43 random
	// characters. The cluster stores only its SHA-256.
	Token string `json:"token"`
	// Name tells people who uses the token: up to 128 of A-Z, a-z, 0-9 and _.:@+-
	Name string `json:"name"`
	// Role is viewer, submitter, developer, operator, namespace_admin,
	// cluster_admin or metrics.
	Role string `json:"role"`
	// Rights adds upload, connections or records to the rights of the role.
	Rights []string `json:"rights,omitempty"`
	// Namespaces are those that the token gives access to; ["*"] means all. The
	// roles cluster_admin and metrics always have access to all.
	Namespaces []string `json:"namespaces,omitempty"`
	// Expires is a duration, or the time from which the token no longer works.
	Expires *Expires `json:"expires,omitempty"`
}

// TokenRotation is the body of POST /v1/tokens/admin/rotate.
type TokenRotation struct {
	// Token is the new token: "wrt_" and at least 43 random characters.
	Token string `json:"token"`
}
