# The documentation site. Build it with `make docs`.
site_name: EvenToNight
site_description: A self-hosted platform for nightlife events and ticketing
site_dir: dist/docs
copyright: Licensed under the Apache License 2.0
exclude_docs: /site/
# docs/adr/README.md lists the decision records.
not_in_nav: /adr/0*.md
hooks: [docs/site/hooks.py]
extra_css: [assets/site.css]

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  logo: assets/icon.svg
  favicon: assets/icon.svg
  # System fonts avoid requests to a third party.
  font: false
  features: [content.code.copy, navigation.footer, navigation.sections, navigation.tabs, toc.follow]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: custom
      accent: custom
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: custom
      accent: custom
      toggle: {icon: material/weather-sunny, name: Switch to light mode}

markdown_extensions:
  - attr_list
  - toc: {permalink: true, toc_depth: 3}
  - pymdownx.highlight:
      # Commands have no prompt, so the console lexer would show them as output.
      extend_pygments_lang: [{name: console, lang: bash}]
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format

nav:
  - Home: README.md
  - Tutorials:
      - tutorials/first-ticket.md
      - tutorials/kubernetes.md
  - How-to guides:
      - Organizers:
          - guides/organizers.md
          - guides/publish-an-event.md
          - guides/series.md
          - guides/venues.md
          - guides/organizer-workspace.md
          - guides/orders-and-attendees.md
          - guides/capacity.md
          - guides/waiting-list.md
          - guides/promoters.md
          - guides/checkout-questions.md
          - guides/promo-codes.md
          - guides/tables.md
          - guides/add-ons.md
          - guides/audience.md
          - guides/send-a-campaign.md
          - guides/widget.md
          - guides/sales-by-source.md
          - guides/run-the-door.md
          - guides/import.md
          - guides/barred-list.md
          - guides/box-office.md
          - guides/night-report.md
          - guides/get-paid.md
          - guides/teams.md
          - guides/integrate.md
          - guides/api-keys.md
          - guides/webhooks.md
      - Members:
          - guides/find-events.md
          - guides/artists.md
          - guides/people-to-follow.md
          - guides/buy-tickets.md
          - guides/transfer-a-ticket.md
          - guides/secure-your-account.md
          - guides/change-your-email.md
      - Platform engineers:
          - install.md
          - guides/branding.md
          - guides/go-live-with-stripe.md
          - guides/administrators.md
          - guides/gitops.md
          - guides/customize-pods.md
          - guides/external-mongodb.md
          - guides/sharded-mongodb.md
          - upgrade.md
          - guides/automatic-updates.md
          - scale.md
          - campaigns.md
          - small-site.md
          - high-availability.md
          - guides/external-autoscaler.md
          - guides/grow-volumes.md
          - backup.md
          - guides/after-a-restore.md
          - guides/leaked-credentials.md
          - maps.md
          - guides/consoles.md
          - guides/moderation.md
          - troubleshoot.md
          - Alert runbooks:
              - alerts/README.md
              - alerts/outcomes.md
              - alerts/slo.md
              - alerts/invariants.md
              - alerts/money.md
              - alerts/moderation.md
              - alerts/liveness.md
              - alerts/infrastructure.md
              - alerts/updates.md
              - alerts/backup.md
              - alerts/restore.md
              - alerts/watchdog.md
      - Developers:
          - guides/api.md
          - guides/local-stack.md
          - guides/add-a-service.md
          - guides/add-a-language.md
          - guides/change-an-email.md
          - guides/release.md
          - Run the benchmarks: benchmarks.md
  - Reference:
      - Lifecycle matrix:
          - lifecycle/README.md
          - lifecycle/add-ons.md
          - lifecycle/api-keys.md
          - lifecycle/artists.md
          - lifecycle/audience.md
          - lifecycle/barred-list.md
          - lifecycle/box-office.md
          - lifecycle/branding.md
          - lifecycle/campaigns.md
          - lifecycle/catalog.md
          - lifecycle/checkout.md
          - lifecycle/community.md
          - lifecycle/disputes.md
          - lifecycle/door.md
          - lifecycle/guest-checkout.md
          - lifecycle/guest-list.md
          - lifecycle/night-report.md
          - lifecycle/order-management.md
          - lifecycle/outside-tickets.md
          - lifecycle/payouts.md
          - lifecycle/promo-codes.md
          - lifecycle/promoters.md
          - lifecycle/questions.md
          - lifecycle/reconciliation.md
          - lifecycle/refunds.md
          - lifecycle/reports.md
          - lifecycle/resale.md
          - lifecycle/sale-setups.md
          - lifecycle/series.md
          - lifecycle/sources.md
          - lifecycle/suggestions.md
          - lifecycle/tables.md
          - lifecycle/sale-alerts.md
          - lifecycle/tickets.md
          - lifecycle/transfers.md
          - lifecycle/waiting-list.md
          - lifecycle/webhooks.md
          - lifecycle/widget.md
      - API:
          - Overview: api/README.md
          # docs/site/hooks.py renders these pages from the JSON documents.
          - Users: api/users.openapi.md
          - Events: api/events.openapi.md
          - Ticketing: api/ticketing.openapi.md
          - Interactions: api/interactions.openapi.md
          - Chat: api/chat.openapi.md
          - Notifications: api/notifications.openapi.md
          - Media: api/media.openapi.md
          - Socket.IO: api/sockets.asyncapi.md
          - Broker messages: api/events.asyncapi.md
      - Platform:
          - business-rules.md
          - rate-limits.md
          - EvenToNight resource: crd.md
          - capability-levels.md
          - metrics.md
          - versions.md
          - browsers.md
          - branding-reference.md
          - ticket-codes.md
          - door-protocol.md
          - synthetic-journey.md
          - glossary.md
      - Development:
          - code-conventions.md
          - wording.md
  - Explanation:
      - architecture.md
      - money.md
      - performance.md
      - chaos-results.md
      - search.md
      - privacy.md
      - threat-model.md
      - asvs.md
      - security-logging.md
      - Decision records: adr/README.md
