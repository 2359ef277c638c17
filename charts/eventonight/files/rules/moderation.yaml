# Every users or ticketing pod reports the same values.
groups:
- name: eventonight-moderation
  rules:
  - alert: EvenToNightCaseWaiting
    expr: max by (namespace) (eventonight_moderation_oldest_case_age_seconds) > 24 * 3600
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "a report or an appeal has been waiting for an administrator for over 24 hours"
      runbook_url: docs/alerts/moderation.md#eventonightcasewaiting
  - alert: EvenToNightSellerWaiting
    expr: max by (namespace) (eventonight_oldest_verification_age_seconds) > 72 * 3600
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "an organization has been waiting for its verification for over 72 hours"
      runbook_url: docs/alerts/moderation.md#eventonightsellerwaiting
