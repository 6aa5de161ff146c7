module github.com/edri-io/edri/packaging/site

go 1.27.0

require github.com/yuin/goldmark v1.8.8
