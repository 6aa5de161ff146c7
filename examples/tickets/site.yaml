# A help desk with a login. A customer sees only their own tickets, and the staff sees all.
# A login only says who calls. So each route either puts the user's name into its keys, or asks main.go with allow.
accounts: {bucket: accounts}
buckets: [desk]
routes:
  GET /:
    page: tickets.html
    from: {user: user, status: query status or open}
    with: {tickets: {keys: "desk/own/{user}/{status}/", limit: 20, order: desc}}
  GET /all:
    allow: staff.check
    page: tickets.html
    from: {status: query status or open}
    with: {tickets: {keys: "desk/all/{status}/", limit: 20, order: desc}}
  POST /: {request: ticket.open, from: {user: user}, then: "/tickets/{id}", message: Your ticket is open.}
  GET /tickets/{id}:
    allow: ticket.check
    page: ticket.html
    with: {ticket: "key desk/tickets/{id}", comments: {events: "comments/{id}", limit: 10, order: desc}}
  POST /tickets/{id}: {allow: ticket.check, request: ticket.comment, from: {user: user, role: user role}, then: "/tickets/{id}"}
  PUT /tickets/{id}: {allow: ticket.check, request: ticket.move, from: {user: user, role: user role}, then: "/tickets/{id}", message: "The ticket is {status}."}
  DELETE /tickets/{id}: {allow: ticket.check, request: ticket.delete, from: {user: user, role: user role}, then: /, message: "“{title}” is deleted."}
  GET /api/tickets:
    from: {user: user, status: query status or open}
    with: {tickets: {keys: "desk/own/{user}/{status}/", max_limit: 500}}
  GET /api/all: {allow: staff.check, with: {tickets: {keys: desk/tickets/, max_limit: 500}}}

  GET /login: {page: login.html, open: true}
  POST /login: {account: login, then: /, open: true}
  POST /signup: {account: signup, form: /login, then: /, message: "Welcome, {name}.", open: true}
  POST /logout: {account: logout, then: /login, message: You are logged out., open: true}
errors:
  text: {required: Please write something.}
  title: {required: Say what is wrong., maxLength: "Please stay within {limit} characters."}
  password: {wrong: The name or the password is wrong.}
error_pages: {default: error.html}
static:
  /assets/: {folder: static, open: true}
