# The data that events have. The gateway checks the form by it.
set: shop
types:
  order.place:
    kind: request
    data:
      type: object
      required: [name, item]
      properties:
        name: {type: string, pattern: '\S', maxLength: 50}
        item: {type: string, pattern: '\S', maxLength: 50}
  photo.store:
    kind: request
    data:
      type: object
      required: [id, photo]
      properties:
        id: {type: string}
        photo: {type: object} # a file: name, type, size and sha256
  photo.fetch:
    kind: tunnel
    data: {type: object, properties: {id: {type: string}}}
  order.chat:
    kind: tunnel
    kept: true
    data: {type: object, properties: {id: {type: string}, text: {type: string}}}
