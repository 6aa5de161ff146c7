title: The gateway
warnings:

  - code: untrusted-proxy
    in: [gateway]
    meaning: All clients of a proxy share one rate limit, because the gateway does not trust the proxy's headers.
    remedy: Name the proxy in `--trusted-proxies` or `gateway-trusted-proxies`.

  - code: hidden-stream
    in: [gateway]
    meaning: The gateway's role may not read a stream that a route follows.
    remedy: Give the role the permission to read the stream.
