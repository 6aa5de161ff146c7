# Alert rules for edri. Each links to its page of docs/incidents, which Prometheus serves if you
# start it with --web.user-assets=/usr/share/doc/edri/manual.
# Scrape each cluster as one job whose name begins with "edri".
#
# After an outage, a counter can rise before its node's first scrape, and increase() then sees nothing.
# So the rules on counters also fire for any count of a node that has just started.
groups:
  - name: edri-cluster
    rules:
      # Kubernetes drops the targets of pending pods, with all their series. The last line fires for a day after that.
      - alert: EdriNoLeader
        expr: |
          max by (job) (edri_leader) == 0
          or max by (job) (up{job=~"edri.*"}) == 0
          or (max by (job) (max_over_time(up{job=~"edri.*"}[1d])) unless max by (job) (up{job=~"edri.*"}))
        for: 1m
        labels: {severity: critical}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/no-leader.html"
          summary: "No reachable node of {{ $labels.job }} is the leader."

      - alert: EdriNodeDown
        expr: |
          max by (job, instance) (up{job=~"edri.*"}) == 0
          or count by (job) (up{job=~"edri.*"}) < max by (job) (edri_members)
        for: 2m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "Prometheus cannot scrape {{ with $labels.instance }}{{ . }}{{ else }}a node{{ end }}."

      - alert: EdriNodeNotReady
        expr: edri_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "{{ $labels.instance }} is not ready."

      - alert: EdriNodeBehind
        expr: |
          edri_applied_index < on (job) group_left () max by (job) (edri_commit_index offset 2m)
          and edri_applied_index < on (job) group_left () max by (job) (edri_commit_index)
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "{{ $labels.instance }} is over two minutes behind the leader."

      - alert: EdriFrequentElections
        expr: max by (job) (changes(edri_term[1h])) > 5
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "{{ $labels.job }} had more than five elections in an hour."

      - alert: EdriAlarm
        expr: edri_alarms > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "{{ $labels.instance }} has an alarm. Run edri cluster status."

      - alert: EdriClockSkew
        expr: max by (job, member) (abs(edri_clock_skew_seconds)) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "The clock of {{ $labels.member }} is off by more than 500 ms."

      - alert: EdriCertificateExpiring
        expr: edri_certificate_end_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "A certificate of {{ $labels.instance }} expires within 30 days."

  - name: edri-storage
    rules:
      - alert: EdriArchiveLate
        expr: max by (job) (edri_archive_lag_seconds and edri_leader == 1) > 120 # raise this if archive-lag is above a minute
        for: 3m
        labels: {severity: critical}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/archive.html"
          summary: "The latest writes of {{ $labels.job }} have not reached its archive (continuous backup), so a restore would lose them."

      - alert: EdriArchiveNotWriting
        expr: max by (job) (edri_archive_writing) == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/archive.html"
          summary: "{{ $labels.job }} does not write to its archive. Run edri archive status."

      - alert: EdriArchiveGap
        expr: |
          sum by (job) (increase(edri_archive_gaps_total[1h])) > 0
          or sum by (job) (edri_archive_gaps_total unless on (job, instance) time() - process_start_time_seconds > 3600) > 0
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/archive.html"
          summary: "The archive of {{ $labels.job }} has a new gap: a period to which you cannot restore, because its writes were never uploaded."

      - alert: EdriDiskLow
        expr: min by (job, member) (edri_disk_free_bytes / edri_disk_reserve_bytes) < 4
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/full-disk.html"
          summary: "{{ $labels.member }} is running out of disk space: its free space is less than four times the setting disk-reserve."

      - alert: EdriBlobQuotaLow
        expr: max by (job) (edri_blob_bytes / edri_blob_quota_bytes) >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/full-disk.html"
          summary: "Blobs use at least 80% of their quota. When the quota is full, puts fail."

      - alert: EdriDiskFull
        expr: min by (job, member) (edri_disk_free_bytes / edri_disk_reserve_bytes) < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/full-disk.html"
          summary: "{{ $labels.member }} has less free disk space than the setting disk-reserve requires."

      - alert: EdriDiskStalled
        expr: max by (job, member) (edri_stalled) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "A write to the Raft log of {{ $labels.member }} hangs."

      - alert: EdriDataDamaged
        expr: edri_quarantined_items > 0
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/damage.html"
          summary: "{{ $labels.instance }} found corrupt files on its disk, and moved them to its quarantine directory."

      - alert: EdriStateDiverged
        expr: max by (job) (edri_state_diverged) == 1
        labels: {severity: critical}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/damage.html"
          summary: "The nodes of {{ $labels.job }} have different data after applying the same writes."

  - name: edri-api
    rules:
      - alert: EdriSlowCommits
        expr: |
          histogram_quantile(0.99, sum by (job, le) (rate(edri_api_stream_commit_seconds_bucket[5m]))) > 0.5
          or histogram_quantile(0.99, sum by (job, le) (rate(edri_api_request_seconds_bucket{procedure=~"POST /v1/events|/edri.v1.Events/Commit|/edri.v1.Commits/CommitMany"}[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "Over 1% of the commits to {{ $labels.job }} take more than 500 ms."

      - alert: EdriRequestErrors
        expr: |
          sum by (job) (rate(edri_api_requests_total{code=~"internal|unavailable"}[5m]))
          / sum by (job) (rate(edri_api_requests_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "Over 5% of the requests to {{ $labels.job }} fail."

      - alert: EdriConnectionsRefused
        expr: rate(edri_api_connections_refused_total[5m]) > 0 or rate(edri_gateway_connections_refused_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "{{ $labels.instance }} refuses connections because of {{ $labels.limit }}."

      - alert: EdriFileLimit
        expr: process_open_fds{job=~"edri.*"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/unhealthy-node.html"
          summary: "{{ $labels.instance }} uses over 80% of its file descriptors."

  - name: edri-links
    rules:
      - alert: EdriLinkDown
        expr: max by (job, link) (edri_link_up + edri_link_paused) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/stopped-link.html"
          summary: "{{ with $labels.link }}Link {{ . }}{{ else }}A link{{ end }} is not replicating events: it is disconnected, or an error has stopped it."

      - alert: EdriLinkLagging
        expr: max by (job, link) (edri_link_oldest_event_seconds) > 900 and max by (job, link) (edri_link_up) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/stopped-link.html"
          summary: "An event has been waiting to be replicated over {{ with $labels.link }}link {{ . }}{{ else }}a link{{ end }} for over 15 minutes."

  # The part after "or" fires without a name if the scrape does not include the subscription.
  - name: edri-subscriptions
    rules:
      - alert: EdriSubscriptionStuck
        expr: |
          max by (job, subscription) (edri_subscription_stuck) > 0
          or on (job) max by (job) (edri_router_stuck) > 0
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/stuck-subscription.html"
          summary: "{{ with $labels.subscription }}Subscription {{ . }}{{ else }}A subscription{{ end }} has waiting events, but its consumers have not finished handling any for 5 minutes."

      - alert: EdriSubscriptionBlocked
        expr: |
          max by (job, subscription) (edri_subscription_blocked) > 0
          or on (job) max by (job) (edri_router_blocked) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/stuck-subscription.html"
          summary: "{{ with $labels.subscription }}Subscription {{ . }}{{ else }}A subscription{{ end }} has reached its limit of unfinished events (max_pending), so newer events must wait."

      - alert: EdriSubscriptionLagging
        expr: max by (job, subscription) (edri_subscription_oldest_event_seconds unless edri_subscription_paused == 1) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/stuck-subscription.html"
          summary: "Subscription {{ $labels.subscription }} is {{ $value | humanizeDuration }} behind."

      - alert: EdriSubscriptionRetrying
        expr: max by (job, subscription) (edri_subscription_oldest_event_attempts unless edri_subscription_paused == 1) >= 5
        for: 1m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/stuck-subscription.html"
          summary: "Subscription {{ $labels.subscription }} has failed {{ $value }} times to handle its oldest unfinished event."

      - alert: EdriDeadLetters
        expr: |
          sum by (job, subscription) (increase(edri_subscription_dead_letters_total[15m])) > 0
          or time() - max by (job, subscription) (edri_subscription_last_dead_letter_timestamp_seconds > 0) < 900
          or on (job) sum by (job) (increase(edri_router_dead_letters_total[15m])) > 0
          or on (job) sum by (job) (edri_router_dead_letters_total unless on (job, instance) time() - process_start_time_seconds > 900) > 0
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/dead-letters.html"
          summary: "{{ with $labels.subscription }}Subscription {{ . }}{{ else }}A subscription{{ end }} has moved more events to its dead-letter queue."

  - name: edri-workflows
    rules:
      - alert: EdriRunsWithoutWorker
        expr: max by (job) (edri_workflow_ready) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/failing-runs.html"
          summary: "Workflow runs cannot continue, because no worker is available to execute them."

      - alert: EdriStepsFailing
        expr: max by (job) (edri_workflow_failing_steps) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/failing-runs.html"
          summary: "Workflow steps keep failing."

      - alert: EdriRunsFailed
        expr: max by (job) (edri_workflow_unresolved_failures) >= 5 or max by (job) (edri_workflow_forgotten_failures) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/failing-runs.html"
          summary: "Workflow runs have failed, and nobody has retried or dismissed them."

      - alert: EdriRunsPaused
        expr: max by (job) (edri_workflow_paused{by="failure"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/failing-runs.html"
          summary: "Some workflow runs were paused because of an error, and need an operator."

      - alert: EdriSchedulesNotFiring
        expr: |
          sum by (job) (increase(edri_schedule_failed_total[15m]) + increase(edri_schedule_missed_total[15m])) > 0
          or sum by (job) (edri_schedule_failed_total + edri_schedule_missed_total unless on (job, instance) time() - process_start_time_seconds > 900) > 0
        labels: {severity: warning}
        annotations:
          runbook_url: "{{ $externalURL }}/user/docs/incidents/failing-runs.html"
          summary: "A schedule failed to fire or missed a due time."
