# A shop: a form places an order, and pages show its status as it changes. Each order has a photo and a chat.
docs: true # http://127.0.0.1:8080/_edri/ lets you try each route
buckets: [shop]
routes:
  GET /: {page: shop.html, with: {orders: {keys: shop/orders/, limit: 20, order: desc}}}
  POST /: {request: order.place, then: "/orders/{id}"}
  GET /orders/{id}: {page: order.html, with: {order: "key shop/orders/{id}", steps: "events order/{id}", photo: "optional key shop/photos/{id}"}}
  POST /orders/{id}/photo: {request: photo.store, max_body: 20MiB, form: "/orders/{id}", then: "/orders/{id}"}
  GET /orders/{id}/photo: {tunnel: photo.fetch}
  GET /orders/{id}/chat: {tunnel: order.chat}
static:
  /assets/: static
