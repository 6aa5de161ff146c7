defaults: "0.7"
name: load
routes:
  POST /orders: {notify: go.placed, stream: load/placed}
