# The data that events have. The gateway checks forms by it. 'edri types apply' has the cluster
# check all other programs too.
set: guestbook
types:
  guestbook.signed:
    data:
      type: object
      required: [name, text]
      properties:
        name: {type: string, minLength: 1, maxLength: 100}
        text: {type: string, minLength: 1, maxLength: 500}
