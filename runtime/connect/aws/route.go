package aws

import (
	"cmp"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect/httpproxy"
)

// fromConnection is the region of guests that do not choose one. The host replaces it by
// the region of the connection.
const fromConnection = "from-connection"

// defaultRegion is the region of systems that do not care, and where S3 finds buckets of
// all regions.
const defaultRegion = "us-east-1"

const storage = "s3"

// domains lists the domains of AWS's services.
var domains = []string{".amazonaws.com", ".amazonaws.com.cn", ".api.aws"}

// serviceHost matches the part before these domains in the host names of AWS's own services. Other names, such as
// ID.execute-api.REGION or NAME.REGION.elb, lead to the programs of its customers, which must not receive signed requests.
var serviceHost = regexp.MustCompile(`^(` + servicePart + `\.)?[a-z0-9-]+(\.dualstack)?(\.(` + anyRegion + `|` + fromConnection + `|us-gov|global))?$`)

// servicePart matches what can precede the name of a service: an account, a region, or a word that is no customer's id.
const servicePart = `([0-9]{12}|` + anyRegion + `|(api|api\.tunneling|catalog|cn|data|data\.jobs|edge|entitlement|featurestore-runtime|fips|global|` +
	`greengrass|ingest|metering|metrics|models|participant|portal|query|runtime|streams|verification)(-ats|-fips|-cell[0-9])?)`

// scope says for which service and region the guest has signed a request.
type scope struct{ service, region string }

// readScope reads the scope from the guest's signature, which is in a header or in the
// query.
func readScope(r *http.Request) scope {
	_, credential, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	credential, _, _ = strings.Cut(credential, ",")
	if credential == "" {
		credential = r.URL.Query().Get("X-Amz-Credential")
	}
	parts := strings.Split(credential, "/")
	if len(parts) < 5 || !hostName.MatchString(parts[len(parts)-2]+parts[len(parts)-3]) { // KEY/DATE/REGION/SERVICE/aws4_request
		return scope{service: storage}
	}
	found := scope{service: parts[len(parts)-2], region: parts[len(parts)-3]}
	if found.region == fromConnection {
		found.region = ""
	}
	return found
}

// destination is where a request goes, and how the host signs it.
type destination struct {
	scope
	url *url.URL
}

// route finds the destination of a request. The guest can use the host names of AWS, the
// name of the connection, and the host of the connection's endpoint.
func (s *session) route(r *http.Request, signed scope) (*destination, error) {
	host := strings.ToLower(httpproxy.HostName(r.Host))
	if !hostName.MatchString(host) {
		return nil, s.misdirected(host)
	}
	if s.endpoint != nil {
		return s.routeToEndpoint(r, signed, host)
	}
	if bucket, ok := below(host, strings.ToLower(s.name)); ok {
		host = bucket + signed.service + "." + fromConnection + domains[0]
	}
	region := cmp.Or(s.region, signed.region)
	if region == "" && signed.service == storage {
		region = defaultRegion
	}
	if start, domain, ok := strings.Cut(host, "."+fromConnection+"."); ok {
		host = start + "." + region + "." + domain
		signed.region = region
	}
	signed.region = cmp.Or(signed.region, regionOf(host), region)
	switch {
	case signed.region == "":
		return nil, &httpproxy.Refusal{Status: http.StatusBadRequest, Message: "connection " + s.name +
			` has no region: set it, for example {"extra": {"region": "eu-central-1"}}`}
	case !isAWS(host):
		return nil, s.misdirected(host)
	}
	return &destination{signed, &url.URL{Scheme: "https", Host: host, Path: r.URL.Path, RawPath: r.URL.RawPath, RawQuery: r.URL.RawQuery}}, nil
}

// routeToEndpoint finds the destination in a system that is not AWS. It also accepts AWS's
// host names, so that tasks need no endpoint_url in their code.
func (s *session) routeToEndpoint(r *http.Request, signed scope, host string) (*destination, error) {
	to := *s.endpoint
	bucket, ok := below(host, strings.ToLower(s.name))
	if own, same := below(host, strings.ToLower(s.endpoint.Hostname())); same {
		to.Host, bucket, ok = own+to.Host, "", true // the system supports such host names, or the guest would not use them
	} else if isAWS(host) {
		bucket, ok = bucketOf(host), true
	}
	if !ok {
		return nil, s.misdirected(host)
	}
	path := r.URL.EscapedPath()
	if bucket != "" && signed.service == storage {
		path = "/" + strings.TrimSuffix(bucket, ".") + path
	}
	if s.endpoint.Path != "" && s.endpoint.Path != "/" {
		checked, err := httpproxy.Below(to.String(), path)
		if err != nil {
			return nil, &httpproxy.Refusal{Status: http.StatusForbidden, Message: "connection " + s.name + ": " + err.Error()}
		}
		to = *checked
	} else if plain, err := url.PathUnescape(path); err == nil {
		to.Path, to.RawPath = plain, path
	}
	to.RawQuery = r.URL.RawQuery
	return &destination{scope{signed.service, cmp.Or(s.region, signed.region, defaultRegion)}, &to}, nil
}

func (s *session) misdirected(host string) error {
	to := "AWS"
	if s.endpoint != nil {
		to = s.endpoint.Host
	}
	return &httpproxy.Refusal{Status: http.StatusMisdirectedRequest, Message: "connection " + s.name + " leads to " + to + ", not to " + host}
}

// below reports whether a host is in a domain, or the domain itself. It returns the part
// before the domain, with a dot at the end.
func below(host, domain string) (before string, ok bool) {
	before, ok = strings.CutSuffix(host, domain)
	return before, ok && (before == "" || strings.HasSuffix(before, "."))
}

// hostName matches the host names of AWS and S3, which can contain the name of a bucket.
var hostName = regexp.MustCompile(`^[a-z0-9._-]+$`)

// isAWS reports whether a host name belongs to a service of AWS.
func isAWS(host string) bool {
	for _, domain := range domains {
		if service, ok := strings.CutSuffix(host[len(bucketOf(host)):], domain); ok {
			return serviceHost.MatchString(service)
		}
	}
	return false
}

// anyRegion matches regions such as eu-central-1 and us-gov-west-1.
const anyRegion = `[a-z]{2,4}(-[a-z]+)+-[0-9]`

var regionName = regexp.MustCompile(`^` + anyRegion + `$`)

// regionOf returns the region in a host name such as sqs.eu-central-1.amazonaws.com.
func regionOf(host string) string {
	for label := range strings.SplitSeq(host[len(bucketOf(host)):], ".") {
		if regionName.MatchString(label) {
			return label
		}
	}
	return ""
}

// bucketOf returns the bucket in a host name such as BUCKET.s3.eu-central-1.amazonaws.com,
// with a dot at the end.
func bucketOf(host string) string {
	for _, name := range []string{"." + storage + ".", "." + storage + "-"} {
		if at := strings.LastIndex(host, name); at > 0 {
			return host[:at+1]
		}
	}
	return ""
}
