# A help desk with a login. main.go opens, closes and deletes the tickets.
accounts: {bucket: accounts}
buckets: [desk]
routes:
  GET /:
    page: tickets.html
    from: {status: query status or open}
    with: {tickets: {keys: "desk/list/{status}/", limit: 20, order: desc}}
  POST /: {request: ticket.open, from: {user: user}, then: "/tickets/{id}", message: Your ticket is open.}
  GET /tickets/{id}:
    page: ticket.html
    with: {ticket: "key desk/tickets/{id}", comments: {events: "comments/{id}", limit: 10, order: desc}}
  POST /tickets/{id}: {notify: ticket.commented, stream: "comments/{id}", from: {user: user}, then: "/tickets/{id}"}
  PUT /tickets/{id}: {request: ticket.move, from: {user: user, role: user role}, then: "/tickets/{id}", message: "The ticket is {status}."}
  DELETE /tickets/{id}: {request: ticket.delete, from: {user: user, role: user role}, then: /, message: "“{title}” is deleted."}
  GET /api/tickets: {with: {tickets: {keys: desk/tickets/, max_limit: 500}}}

  GET /login: {page: login.html, open: true}
  POST /login: {account: login, then: /, open: true}
  POST /signup: {account: signup, form: /login, then: /, message: "Welcome, {name}.", open: true}
  POST /logout: {account: logout, then: /login, message: You are logged out., open: true}
errors:
  title: {required: Say what is wrong., maxLength: "Please stay within {limit} characters."}
  password: {wrong: The name or the password is wrong.}
error_pages: {default: error.html}
static:
  /assets/: {folder: static, open: true}
