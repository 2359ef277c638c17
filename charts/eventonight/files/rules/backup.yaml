groups:
- name: eventonight-backup
  rules:
  # The first attempts of a new installation fail until its databases have started.
  - alert: EvenToNightBackupFailed
    expr: max by (namespace) (eventonight_backup_failed) == 1
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "the last base backup in {{ $labels.namespace }} failed"
      runbook_url: docs/alerts/backup.md#eventonightbackupfailed
  - alert: EvenToNightBackupTooOld
    expr: time() - max by (namespace) (eventonight_backup_last_success_timestamp_seconds) > 36 * 3600
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: "no base backup in {{ $labels.namespace }} has succeeded for 36 hours"
      runbook_url: docs/alerts/backup.md#eventonightbackuptooold
  # The operator's metric exists only while an agent should be running.
  - alert: EvenToNightBackupAgentAbsent
    expr: >-
      group by (namespace) (eventonight_operator_backup_healthy)
      unless on (namespace) eventonight_backup_failed
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: "the backup agent in {{ $labels.namespace }} is not running"
      runbook_url: docs/alerts/backup.md#eventonightbackupagentabsent
  - alert: EvenToNightArchiveStalled
    expr: >-
      time() - max by (namespace) (eventonight_backup_last_archive_timestamp_seconds)
      > 3 * max by (namespace) (eventonight_backup_archive_interval_seconds)
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: "recent changes in {{ $labels.namespace }} are not being backed up"
      runbook_url: docs/alerts/backup.md#eventonightarchivestalled
  - alert: EvenToNightBackupsLost
    expr: max by (namespace, name) (eventonight_operator_backups_lost) == 1
    labels: {severity: critical}
    annotations:
      summary: "backups of {{ $labels.namespace }} were deleted or damaged before they expired"
      runbook_url: docs/alerts/backup.md#eventonightbackupslost
  - alert: EvenToNightOplogGap
    expr: max by (namespace) (eventonight_backup_oplog_gap) == 1
    labels: {severity: warning}
    annotations:
      summary: "the oplog archive in {{ $labels.namespace }} has a gap"
      runbook_url: docs/alerts/backup.md#eventonightoploggap
  - alert: EvenToNightDataLost
    expr: time() - max by (namespace, name) (eventonight_operator_data_lost_timestamp_seconds > 0) < 86400
    labels: {severity: critical}
    annotations:
      summary: "a database, realm or vhost in {{ $labels.namespace }} disappeared and was re-created empty"
      runbook_url: docs/alerts/backup.md#eventonightdatalost
