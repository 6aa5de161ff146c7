# A shop: a form places an order, and pages show its status as it changes. main.go handles the orders.
docs: true # http://127.0.0.1:8080/_edri/ lets you try each route
buckets: [shop]
routes:
  GET /: {page: shop.html, with: {orders: "keys shop/orders/"}}
  POST /: {request: order.place, then: "/orders/{id}"}
  GET /orders/{id}: {page: order.html, with: {order: "key shop/orders/{id}", steps: "events order/{id}"}}
static:
  /assets/: static
