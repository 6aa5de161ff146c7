module github.com/edri-io/edri/packaging/site

go 1.26.0

require github.com/yuin/goldmark v1.7.13
