package aws

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/httpproxy"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
)

// keys provides the access key of a connection, and renews a temporary one.
type keys struct {
	to       *connect.Target
	provider aws.CredentialsProvider // nil for public buckets
	hidden   atomic.Pointer[hiddenToken]
}

// hiddenToken is the filter for the credentials with one session token.
type hiddenToken struct {
	token string
	*redact.Redactor
}

// The keys of a role last an hour, which all roles allow. They are renewed while a presigned URL
// would still work for some time.
const (
	roleDuration = time.Hour
	renewBefore  = 30 * time.Minute
)

func usesNodeIdentity(to *connect.Target) bool { return string(to.Extra["node_identity"]) == "true" }

// checkKeys checks the settings for keys. A namespace can lose its grant while its keys are kept.
func checkKeys(to *connect.Target) error {
	endpoint, _ := to.Text("endpoint_url")
	mode, _ := to.TLSMode(nil)
	method, _ := to.Text("assume_role_method")
	switch node := usesNodeIdentity(to); {
	case (to.Login == "") != (to.Password == ""):
		return denied("set the access key as login and the secret key as password")
	case node && !to.NodeIdentity:
		return denied("the namespace must not use the identity of the workers: an administrator can allow it with windrow namespace set " +
			to.Namespace + " --node-identity")
	case node && to.Login != "":
		return denied("use either extra.node_identity or an access key")
	case node && (endpoint != "" || to.Host != "" || to.Extra["ca"] != nil || !mode.Verifies()):
		return denied("the identity of the workers is only sent to AWS itself: remove host, extra.endpoint_url and the TLS settings, or use an access key")
	case to.Extra["role_arn"] != nil && !node && to.Login == "":
		return denied("extra.role_arn needs an identity that assumes the role: set an access key, or extra.node_identity")
	case method != "" && method != "assume_role", to.Extra["assume_role_kwargs"] != nil:
		return denied("extra.assume_role_method and extra.assume_role_kwargs are not supported: use role_arn and external_id")
	}
	return nil
}

// nodeIdentity finds the keys of this node as all programs for AWS do: in its environment, in the token
// of its pod, or in the metadata of its container or instance. No tenant chooses these addresses.
func nodeIdentity() (aws.CredentialsProvider, error) {
	c, err := config.LoadDefaultConfig(context.Background(), config.WithDefaultRegion(defaultRegion))
	return c.Credentials, err
}

// newKeys returns the keys of a connection that has passed checkKeys. The client is for STS.
func newKeys(to *connect.Target, client *http.Client, node func() (aws.CredentialsProvider, error)) (k *keys, err error) {
	k = &keys{to: to}
	switch {
	case usesNodeIdentity(to):
		if k.provider, err = node(); err != nil {
			return nil, fmt.Errorf("read the worker's settings for AWS: %w", err)
		}
	case to.Login != "":
		k.provider = credentials.NewStaticCredentialsProvider(to.Login, to.Password, sessionToken(to))
	}
	role, err1 := to.Text("role_arn")
	externalID, err2 := to.Text("external_id")
	s, err3 := newSession(to)
	if err := cmp.Or(err1, err2, err3); err != nil || role == "" {
		return k, err
	}
	options := sts.Options{Region: cmp.Or(s.region, defaultRegion), Credentials: k.provider, HTTPClient: client}
	if s.endpoint != nil {
		options.BaseEndpoint = aws.String(s.endpoint.String())
	}
	assumed := stscreds.NewAssumeRoleProvider(sts.New(options), role, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName, o.Duration = sessionName(to.Namespace), roleDuration
		if externalID != "" {
			o.ExternalID = &externalID
		}
	})
	k.provider = aws.NewCredentialsCache(assumed, func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = renewBefore })
	return k, nil
}

// sessionName returns the name by which the trust policy of a role can tell namespaces apart. AWS
// accepts 64 characters, and a namespace has up to 63.
func sessionName(namespace string) string { return "@" + namespace }

// sessionToken returns the token that belongs to a temporary access key.
func sessionToken(to *connect.Target) string {
	for _, name := range []string{"session_token", "aws_session_token"} {
		if token, err := to.Text(name); err == nil && token != "" {
			return token
		}
	}
	return ""
}

// get returns the current key, which is empty for public buckets.
func (k *keys) get(ctx context.Context) (aws.Credentials, error) {
	if k.provider == nil {
		return aws.Credentials{}, nil
	}
	key, err := k.provider.Retrieve(ctx)
	if refused, ok := errors.AsType[smithy.APIError](err); ok {
		code := k.redactor(sessionToken(k.to)).Bytes([]byte(refused.ErrorCode()))
		err = &httpproxy.Refusal{Status: http.StatusForbidden, Transient: true,
			Message: fmt.Sprintf("connection %s: cannot assume the role: STS says %.50q. Check role_arn, external_id and the trust policy", k.to.Name, code)}
	}
	return key, err
}

// redactor returns the filter for the credentials of a request with a session token.
func (k *keys) redactor(token string) *redact.Redactor {
	h := k.hidden.Load()
	if h == nil || h.token != token {
		h = &hiddenToken{token, redact.New(append([]string{k.to.Password, token}, k.to.Hide...)...)}
		k.hidden.Store(h)
	}
	return h.Redactor
}
