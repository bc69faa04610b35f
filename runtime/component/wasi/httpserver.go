package wasi

import "github.com/windrow-dev/windrow/runtime/component/canon"

type incomingRequest struct {
	canon.Resource `wit:"wasi:http/types#incoming-request"`
}

type responseOutparam struct {
	canon.Resource `wit:"wasi:http/types#response-outparam"`
}

type outgoingResponse struct {
	canon.Resource `wit:"wasi:http/types#outgoing-response"`
	outgoingMessage
	status uint16
}

// addServerTypes adds the server's half of wasi:http/types, which runtimes import with the rest. No request ever arrives.
func (h *Host) addServerTypes(all canon.Functions) {
	all.Add(httpTypes, canon.Functions{
		"[constructor]outgoing-response": func(headers canon.Own[*fields]) *outgoingResponse {
			return &outgoingResponse{outgoingMessage: outgoingMessage{headers: headers.Value}, status: 200}
		},
		"[static]response-outparam.set": unobtainable[func(canon.Own[*responseOutparam], canon.Result[canon.Own[*outgoingResponse], *httpError])](),
	})
	all.Add(httpTypes+"[method]", canon.Functions{
		"outgoing-response.headers":         (*outgoingResponse).showHeaders,
		"outgoing-response.body":            (*outgoingResponse).openBody,
		"outgoing-response.status-code":     func(r *outgoingResponse) uint16 { return r.status },
		"outgoing-response.set-status-code": (*outgoingResponse).setStatus,
		"incoming-request.method":           unobtainable[func(*incomingRequest) method](),
		"incoming-request.path-with-query":  unobtainable[func(*incomingRequest) canon.Option[string]](),
		"incoming-request.scheme":           unobtainable[func(*incomingRequest) canon.Option[scheme]](),
		"incoming-request.authority":        unobtainable[func(*incomingRequest) canon.Option[string]](),
		"incoming-request.headers":          unobtainable[func(*incomingRequest) *fields](),
		"incoming-request.consume":          unobtainable[func(*incomingRequest) (*incomingBody, canon.Failed)](),
	})
}

func (r *outgoingResponse) setStatus(status uint16) canon.Failed {
	if status < 100 || status > 999 {
		return true
	}
	r.status = status
	return false
}
