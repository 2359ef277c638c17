rule_files: [../../charts/eventonight/files/rules/backup.yaml]
evaluation_interval: 1m
tests:
- name: EvenToNightBackupFailed fires
  interval: 1m
  input_series:
  - {series: 'eventonight_backup_failed{namespace="n"}', values: 1x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightBackupFailed"}', value: 1}
- name: EvenToNightBackupFailed does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_backup_failed{namespace="n"}', values: 1x8 0x12}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
- name: EvenToNightBackupTooOld fires
  interval: 1m
  input_series:
  - {series: 'eventonight_backup_last_success_timestamp_seconds{namespace="n"}', values: -130000x70}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 65m
    exp_samples:
    - {labels: '{alertname="EvenToNightBackupTooOld"}', value: 1}
- name: EvenToNightBackupTooOld does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_backup_last_success_timestamp_seconds{namespace="n"}', values: -86400x70}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 65m
- name: EvenToNightBackupAgentAbsent fires
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_backup_healthy{namespace="n",name="etn"}', values: 0x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightBackupAgentAbsent"}', value: 1}
- name: EvenToNightBackupAgentAbsent does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_backup_healthy{namespace="n",name="etn"}', values: 1x20}
  - {series: 'eventonight_backup_failed{namespace="n"}', values: 0x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
- name: EvenToNightArchiveStalled fires
  interval: 1m
  input_series:
  - {series: 'eventonight_backup_last_archive_timestamp_seconds{namespace="n"}', values: 0x20}
  - {series: 'eventonight_backup_archive_interval_seconds{namespace="n"}', values: 60x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightArchiveStalled"}', value: 1}
- name: EvenToNightArchiveStalled does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_backup_last_archive_timestamp_seconds{namespace="n"}', values: 0+60x20}
  - {series: 'eventonight_backup_archive_interval_seconds{namespace="n"}', values: 60x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
- name: EvenToNightBackupsLost fires
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_backups_lost{namespace="n",name="etn"}', values: 0 1x5}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 1m
    exp_samples:
    - {labels: '{alertname="EvenToNightBackupsLost"}', value: 1}
- name: EvenToNightBackupsLost does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_backups_lost{namespace="n",name="etn"}', values: 1 0x5}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 3m
- name: EvenToNightOplogGap fires
  interval: 1m
  input_series:
  - {series: 'eventonight_backup_oplog_gap{namespace="n"}', values: 0 1x5}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 3m
    exp_samples:
    - {labels: '{alertname="EvenToNightOplogGap"}', value: 1}
- name: EvenToNightOplogGap does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_backup_oplog_gap{namespace="n"}', values: 0x5}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 3m
- name: EvenToNightDataLost fires
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_data_lost_timestamp_seconds{namespace="n",name="etn"}', values: 0 60x5}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 3m
    exp_samples:
    - {labels: '{alertname="EvenToNightDataLost"}', value: 1}
- name: EvenToNightDataLost does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_data_lost_timestamp_seconds{namespace="n",name="etn"}', values: 0x5}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 3m
