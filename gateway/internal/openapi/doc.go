// Package openapi describes a site's routes in OpenAPI 3.1.
package openapi
