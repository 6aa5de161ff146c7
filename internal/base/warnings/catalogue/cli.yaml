title: The command line
warnings:
  - code: doubtful-time
    in: [cli]
    meaning: A delayed event's time has passed.
    remedy: Check the time.

  - code: target-changed
    in: [cli]
    meaning: An update has changed whose permissions a subscription's target uses.
    remedy: If you did not mean that, let the earlier owner make the update.


