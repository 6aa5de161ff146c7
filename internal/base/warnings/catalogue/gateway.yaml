title: The gateway
warnings:
  - code: bucket-not-created
    in: [gateway]
    meaning: The gateway cannot create a bucket that the site file lists.
    remedy: Create the bucket with `edri kv bucket create`, or give the gateway's role the permission.

  - code: query-sets-checkbox
    in: [gateway]
    meaning: A query parameter of a page may set a checkbox that the visitor has left unchecked.
    remedy: Give the form an action without a query.

  - code: guard-without-object
    in: [gateway]
    meaning: A guard or an `allow` handler has responded without an object.
    remedy: Respond with an object, such as `{}`, to admit the client, and with a problem to refuse it.

  - code: unused-form-key
    in: [gateway]
    meaning: A form has an idempotency key, which an unrecorded request cannot use.
    remedy: Remove the key from the form, or record the request.

  - code: untrusted-proxy
    in: [gateway]
    meaning: All clients of a proxy share one rate limit, because the gateway does not trust the proxy's headers.
    remedy: Name the proxy in `--trusted-proxies` or `gateway-trusted-proxies`.

  - code: hidden-stream
    in: [gateway]
    meaning: The gateway's role may not read a stream that a route follows.
    remedy: Give the role the permission to read the stream.
