title: Subscriptions and handlers
warnings:
  - code: doubtful-subscription
    in: [go, python, typescript, cli]
    meaning: A subscription may select other events than you mean, or no events.
    remedy: Check the part of its definition that the message names.

  - code: subscription-changed
    in: [go]
    meaning: The program's definition has replaced a stored setting of its subscription.
    remedy: Put the setting into the program's definition if you want to keep it.

  - code: subscription-unreadable
    in: [python, typescript]
    meaning: The program may not read its subscription, so it cannot change the settings.
    remedy: Give the program's role the permission to read the subscription.

  - code: subscription-has-members
    in: [go, typescript, python]
    meaning: You delete a subscription that has members. If their program creates it again, it may handle all events again.
    remedy: Stop the program first.

  - code: ignored-effects
    in: [typescript]
    meaning: A step or handler commits or replies after it has ended.
    remedy: Await that code in the step or handler.
