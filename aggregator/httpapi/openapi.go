package httpapi

import _ "embed"

// OpenAPI describes every route, in OpenAPI 3.1.
//
//go:embed openapi.yaml
var OpenAPI []byte
