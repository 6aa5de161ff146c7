# The gateway fills in id from the path, and user and role from the account.
set: desk
types:
  ticket.open:
    kind: request
    data:
      required: [title, user]
      properties: {title: {type: string, pattern: '\S', maxLength: 80}, user: {type: string}}
  ticket.move:
    kind: request
    data:
      required: [id, status, user]
      properties: {id: {type: string}, status: {enum: [open, closed]}, user: {type: string}, role: {type: string}}
  ticket.delete:
    kind: request
    data:
      required: [id, user]
      properties: {id: {type: string}, user: {type: string}, role: {type: string}}
  ticket.comment:
    kind: request
    data:
      required: [id, text, user]
      properties: {id: {type: string}, text: {type: string, pattern: '\S', maxLength: 500}, user: {type: string}, role: {type: string}}
  ticket.commented:
    data:
      required: [text, user]
      properties: {text: {type: string}, user: {type: string}}
  # These requests have the visitor's cookies, so they are not stored.
  ticket.check: {kind: request, recorded: false}
  staff.check: {kind: request, recorded: false}
