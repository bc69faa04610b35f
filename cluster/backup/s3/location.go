// Package s3 stores backups on servers with the S3 protocol. An upload needs
// little memory, whatever its size, and its object appears only when it is
// complete.
package s3

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// scheme is the start of the URL of an object or a folder.
const scheme = "s3://"

// awsEndpoint is the server if neither the URL nor the environment names one.
const awsEndpoint = "https://s3.amazonaws.com"

// Limits for the size of the parts in which an object is uploaded, in MiB. An
// object has at most 10,000 parts.
const (
	usualPart = 16
	leastPart = 5
	maxPart   = 5 << 10
	maxParts  = 10_000
)

// metadataWithin limits the time of a request for the credentials of an instance
// role. Outside of a cloud, nobody answers.
const metadataWithin = 5 * time.Second

// IsURL reports whether a text is the URL of an object or a folder.
func IsURL(text string) bool { return strings.HasPrefix(text, scheme) }

// Location is an object, or a folder of objects. The key of a folder is empty, or
// ends with a slash.
type Location struct {
	Bucket, Key string

	core     *minio.Core
	partSize int // in bytes
}

// Open parses a URL such as s3://BUCKET/FOLDER/NAME. It sends no request.
//
// Its query can contain endpoint, region, path_style, profile and part_size. The
// usual environment variables, such as AWS_ENDPOINT_URL and AWS_REGION, apply
// to what it leaves out.
func Open(text string) (*Location, error) {
	u, err := url.Parse(text)
	if err != nil || !IsURL(text) || u.Host == "" || u.User != nil {
		return nil, fmt.Errorf("invalid URL %q: use s3://BUCKET/NAME, without credentials", withoutUser(text))
	}
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return nil, fmt.Errorf("invalid options of %q: %w", text, err)
	}
	l := &Location{Bucket: u.Host, Key: strings.TrimPrefix(u.Path, "/")}
	for name := range query {
		switch name {
		case "endpoint", "region", "path_style", "profile", "part_size":
		default:
			return nil, fmt.Errorf("unknown option %q in the URL: use endpoint, region, path_style, profile or part_size", name)
		}
	}
	if l.partSize, err = partSize(query.Get("part_size")); err != nil {
		return nil, err
	}
	endpoint := cmp.Or(query.Get("endpoint"), os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), awsEndpoint)
	if !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}
	server, err := url.Parse(endpoint)
	isHTTP := err == nil && (server.Scheme == "https" || server.Scheme == "http")
	if !isHTTP || server.Host == "" || strings.Trim(server.Path, "/") != "" {
		return nil, fmt.Errorf("invalid endpoint %q: use a URL without a path, such as https://minio.example.com:9000", endpoint)
	}
	lookup, err := bucketLookup(query.Get("path_style"))
	if err != nil {
		return nil, err
	}
	l.core, err = minio.NewCore(server.Host, &minio.Options{
		Creds: newCredentials(query.Get("profile")), Secure: server.Scheme == "https", BucketLookup: lookup,
		Region:     cmp.Or(query.Get("region"), os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
		MaxRetries: requestTries,
	})
	if err != nil {
		return nil, fmt.Errorf("endpoint %q: %w", endpoint, err)
	}
	return l, nil
}

// requestTries is the number of times that a request is sent if the server fails or
// cannot be reached. The pauses between them grow to a second.
const requestTries = 20

// withoutUser hides credentials in a wrong URL, because errors are logged.
func withoutUser(text string) string {
	if start, rest, ok := strings.Cut(text, "://"); ok {
		if at := strings.LastIndex(rest, "@"); at >= 0 {
			return start + "://…" + rest[at:]
		}
	}
	return text
}

// partSize parses a size such as 64MiB, and returns it in bytes.
func partSize(text string) (int, error) {
	if text == "" {
		return usualPart << 20, nil
	}
	n, err := strconv.Atoi(strings.TrimSuffix(text, "MiB"))
	if err != nil || n < leastPart || n > maxPart {
		return 0, fmt.Errorf("part_size %q: must be a size from %dMiB to %dMiB", text, leastPart, maxPart)
	}
	return n << 20, nil
}

// bucketLookup says where requests contain the bucket. Without path_style, it is in the
// host for AWS, and in the path for all other servers.
func bucketLookup(pathStyle string) (minio.BucketLookupType, error) {
	if pathStyle == "" {
		return minio.BucketLookupAuto, nil
	}
	inPath, err := strconv.ParseBool(pathStyle)
	if err != nil {
		return 0, fmt.Errorf("path_style %q: must be true or false", pathStyle)
	}
	if inPath {
		return minio.BucketLookupPath, nil
	}
	return minio.BucketLookupDNS, nil
}

// String returns the URL without its options.
func (l *Location) String() string { return scheme + l.Bucket + "/" + l.Key }

// IsFolder reports whether the location is a folder.
func (l *Location) IsFolder() bool { return l.Key == "" || strings.HasSuffix(l.Key, "/") }

// Folder returns the location as a folder.
func (l *Location) Folder() *Location {
	folder := *l
	if !l.IsFolder() {
		folder.Key += "/"
	}
	return &folder
}

// Object returns the object with a name in a folder.
func (l *Location) Object(name string) *Location {
	object := *l
	object.Key = path.Join(l.Key, name)
	return &object
}

// errNoCredentials is what users read instead of a refusal by the server, which
// would also accept requests without credentials.
var errNoCredentials = errors.New(
	"no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, create ~/.aws/credentials, or give this machine a role that can use the bucket")

// required returns credentials from the first place that has some.
type required struct{ credentials.Chain }

func newCredentials(profile string) *credentials.Credentials {
	role := &credentials.IAM{Client: &http.Client{Timeout: metadataWithin}}
	file := &credentials.FileAWSCredentials{Profile: profile}
	places := []credentials.Provider{&credentials.EnvAWS{}, file, role}
	if profile != "" {
		places = places[1:2]
	}
	return credentials.New(&required{credentials.Chain{Providers: places}})
}

// RetrieveWithCredContext implements credentials.Provider.
func (r *required) RetrieveWithCredContext(c *credentials.CredContext) (credentials.Value, error) {
	v, err := r.Chain.RetrieveWithCredContext(c)
	if err == nil && v.AccessKeyID == "" {
		err = errNoCredentials
	}
	return v, err
}

// Error is a failed request to a server.
type Error struct {
	// Status is the HTTP status of the answer, or 0 if there was none. Without
	// credentials, it is 401.
	Status int
	text   string
	err    error
}

// Error implements error.
func (e *Error) Error() string { return e.text }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.err }

// explain describes the error of a server, and says what to do.
func (l *Location) explain(action string, err error) error {
	if err == nil {
		return nil
	}
	answer := minio.ToErrorResponse(err)
	if errors.Is(err, errNoCredentials) {
		answer.StatusCode = http.StatusUnauthorized // as if the server had refused the request
	}
	text, fix := err.Error(), ""
	switch answer.Code {
	case minio.NoSuchBucket:
		fix = ": create the bucket, or correct its name"
	case minio.NoSuchKey:
		text, fix = "there is no such object", ": `windrow cluster backup list` shows those that exist"
	case minio.AccessDenied, minio.InvalidAccessKeyID, minio.SignatureDoesNotMatch:
		fix = ": check the credentials and their permissions"
	}
	return &Error{Status: answer.StatusCode, text: fmt.Sprintf("%s %s: %s%s", action, l, strings.TrimSuffix(text, "."), fix), err: err}
}
