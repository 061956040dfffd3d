package tempo

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// JSON-RPC error codes that the client distinguishes.
const (
	codeRevert        = 3      // eth_call: the execution reverted
	codeInvalid       = -32600 // JSON-RPC 2.0: invalid request
	codeUnknownMethod = -32601 // JSON-RPC 2.0
	codeTimeout       = -32002 // the request timed out on the node
	codeLimitExceeded = -32005 // EIP-1474: too many requests, or too large ones
	codeBusy          = -32009 // reth
	codePruned        = 4444   // EIP-4444
)

// nodeError is a JSON-RPC error object from the node. It matches ErrUnreachable if the node is overloaded, ErrBadAnswer
// if the node considers the request invalid, and ErrUnavailable otherwise. Some methods reclassify it.
type nodeError struct {
	code    int
	message string
	data    any // nil if the error object has no data
}

// kind returns the sentinel error that e matches.
func (e *nodeError) kind() error {
	switch {
	case e.code == codeTimeout, e.code == codeLimitExceeded, e.rateLimited():
		return ErrUnreachable
	case e.code == codeInvalid:
		return ErrBadAnswer
	}
	return ErrUnavailable
}

// Error implements error.
func (e *nodeError) Error() string {
	return fmt.Sprintf("%v: node says %q (code %d)", e.kind(), e.message, e.code)
}

// Is matches the error's kind, and errUnsupported for an unknown method.
func (e *nodeError) Is(target error) bool {
	return target == e.kind() || target == errUnsupported && e.code == codeUnknownMethod
}

// mentions reports whether the message contains one of some lower-case texts. Providers give one code several meanings.
func (e *nodeError) mentions(texts ...string) bool {
	message := strings.ToLower(e.message)
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(message, text) })
}

// rateLimited reports whether the node requires fewer requests, so that splitting one would do harm.
func (e *nodeError) rateLimited() bool {
	return e.code == http.StatusTooManyRequests || e.code == codeBusy ||
		e.code != codeRevert && e.mentions("rate limit", "rate exceeded", "too many requests", "request limit reached", "request count exceeded", "credits limited")
}

// refusesBatch reports whether the call may succeed in a smaller batch.
func (e *nodeError) refusesBatch() bool {
	return e.code != codeRevert && !e.rateLimited() &&
		(e.mentions("response too large") || e.mentions("batch") && e.mentions("too large", "too big", "limit", "more than", "not supported"))
}

// tooManyLogs reports whether the node has refused an eth_getLogs call for the number or size of its results.
func tooManyLogs(err error) bool {
	e, stated := errors.AsType[*nodeError](err)
	return stated && !e.rateLimited() && e.mentions("results", "response size", "too many logs", "logs matched", "logs returned")
}

// pruned reports whether the error states that the node has deleted the data.
func (e *nodeError) pruned() bool {
	return e.code == codePruned || e.code != codeUnknownMethod && e.mentions("prun")
}

// IsAbsent reports whether an error states that the node does not have a block or its data. Other cases of
// [ErrUnavailable] are failures of the node, and say nothing about the data that it keeps.
func IsAbsent(err error) bool {
	e, stated := errors.AsType[*nodeError](err)
	return errors.Is(err, ErrUnavailable) &&
		(!stated || e.pruned() || e.code != codeUnknownMethod && e.mentions("not found", "missing trie node", "unknown block"))
}
