# A guestbook with a login: everybody can read it, and users can sign it.
# 'edri gateway check' finds mistakes in this folder.
accounts: {bucket: accounts, session: 14d} # each route needs a login, unless it is open
routes:
  GET /: {page: book.html, with: {entries: {events: guestbook, limit: 10, order: desc}}, open: true}
  POST /: {notify: guestbook.signed, stream: guestbook, from: {name: user}, then: /, message: "Thank you, {name}!"}

  GET /login: {page: login.html, open: true}
  POST /login: {account: login, then: /, message: "Welcome back, {name}.", open: true}
  GET /signup: {page: signup.html, open: true}
  POST /signup: {account: signup, then: /, message: "Welcome, {name}.", open: true}
  POST /logout: {account: logout, then: /, message: You are logged out., open: true}
  GET /account: {page: account.html}
  POST /account: {account: password, then: /account, message: Your password is changed.}
errors:
  password: {wrong: The name or the password is wrong.}
error_pages: {default: error.html}
static:
  /assets/: {folder: static, open: true}
