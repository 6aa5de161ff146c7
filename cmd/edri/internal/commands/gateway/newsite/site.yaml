# A guestbook: a form appends events, and the page shows them as they come.
# 'edri gateway check' finds mistakes in this folder.
docs: true # http://127.0.0.1:8080/_edri/ lets you try each route
routes:
  GET /: {page: book.html, with: {entries: {events: guestbook, limit: 10, order: desc}}}
  POST /: {notify: guestbook.signed, stream: guestbook, then: /, message: "Thank you, {name}!"}
  GET /entries: {with: {entries: {events: guestbook, order: desc}}} # as JSON
error_pages: {default: error.html}
static:
  /assets/: static
