# Example high-availability resource with replicated data stores and autoscaled services.
# The eventonight chart renders a similar resource. `make generated` writes the marked block.
apiVersion: eventonight.io/v1alpha1
kind: EvenToNight
metadata:
  name: ha
spec:
  deletionPolicy: Retain
  defaults:
    image: eventonight:0.3.0
    replicas: 2
  gateway:
    host: eventonight.example
    scheme: https
  services:
  - {name: users, port: 9000}
  - name: events
    port: 9010
    needs: [geocoder]
    autoscaling: {minReplicas: 2, maxReplicas: 6, targetCPUUtilizationPercentage: 70}
    podDisruptionBudget: {minAvailable: 1}
  - {name: media, port: 9020, needs: [objectStore, uploads]}
  - {name: interactions, port: 9030}
  - {name: chat, port: 9040}
  - {name: ticketing, port: 9050, needs: [payments, wallet]}
  - {name: notifications, port: 9060, needs: [mail, sockets]}
  - {name: frontend, port: 9070, needs: [host]}
  messaging:
    connection:
      managementURL: http://rabbitmq:15672
      url: amqp://rabbitmq:5672
      adminSecretRef: {name: rabbitmq-admin}
    vhost: eventonight
    # BEGIN generated
    exchanges:
    - name: eventonight
      type: topic
    - name: eventonight.journey
      type: topic
    queues:
    - name: users_queue
      owner: users
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: users_verification_queue
      owner: users
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: events-service-queue
      owner: events
      partitions: 4
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: events_popularity_queue
      owner: events
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: media_queue
      owner: media
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: interactions_queue
      owner: interactions
      partitions: 4
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: chat_queue
      owner: chat
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: ticketing_queue
      owner: ticketing
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: notifications_queue
      owner: notifications
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: notifications_chat_queue
      owner: notifications
      partitions: 4
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: notifications_codes_queue
      owner: notifications
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: notifications_likes_queue
      owner: notifications
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: journey_users
      owner: users
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: journey_events
      owner: events
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: journey_media
      owner: media
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: journey_interactions
      owner: interactions
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: journey_chat
      owner: chat
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: journey_ticketing
      owner: ticketing
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    - name: journey_notifications
      owner: notifications
      partitions: 1
      deliveryLimit: 10
      deadLetter:
        exchange: eventonight.dlx
        strategy: at-least-once
    bindings:
    - exchange: eventonight
      queue: users_queue
      routingKey: user.updated
    - exchange: eventonight
      queue: users_queue
      routingKey: user.erased
    - exchange: eventonight
      queue: users_queue
      routingKey: audit.action.recorded
    - exchange: eventonight
      queue: users_queue
      routingKey: payments.verification.requested
    - exchange: eventonight
      queue: users_queue
      routingKey: audit.read.recorded
    - exchange: eventonight
      queue: users_queue
      routingKey: moderation.action.taken
    - exchange: eventonight
      queue: users_queue
      routingKey: security.notice.requested
    - exchange: eventonight
      queue: users_queue
      routingKey: security.notice.objected
    - exchange: eventonight
      queue: users_verification_queue
      routingKey: user.created
    - exchange: eventonight
      queue: events-service-queue
      routingKey: user.created
    - exchange: eventonight
      queue: events-service-queue
      routingKey: user.updated
    - exchange: eventonight
      queue: events-service-queue
      routingKey: user.deleted
    - exchange: eventonight
      queue: events-service-queue
      routingKey: ticket-type.created
    - exchange: eventonight
      queue: events-service-queue
      routingKey: ticket-type.updated
    - exchange: eventonight
      queue: events-service-queue
      routingKey: ticket-type.deleted
    - exchange: eventonight
      queue: events-service-queue
      routingKey: interactions.follow.created
    - exchange: eventonight
      queue: events-service-queue
      routingKey: interactions.follow.deleted
    - exchange: eventonight
      queue: events-service-queue
      routingKey: interactions.block.created
    - exchange: eventonight
      queue: events-service-queue
      routingKey: interactions.block.deleted
    - exchange: eventonight
      queue: events-service-queue
      routingKey: interactions.privacy.updated
    - exchange: eventonight
      queue: events-service-queue
      routingKey: event.published
    - exchange: eventonight
      queue: events-service-queue
      routingKey: event.updated
    - exchange: eventonight
      queue: events-service-queue
      routingKey: event.deleted
    - exchange: eventonight
      queue: events-service-queue
      routingKey: moderation.restriction.updated
    - exchange: eventonight
      queue: events-service-queue
      routingKey: security.notice.objected
    - exchange: eventonight
      queue: events_popularity_queue
      routingKey: interactions.like.created
    - exchange: eventonight
      queue: events_popularity_queue
      routingKey: interactions.like.deleted
    - exchange: eventonight
      queue: events_popularity_queue
      routingKey: payments.order.confirmed
    - exchange: eventonight
      queue: events_popularity_queue
      routingKey: payments.order.refunded
    - exchange: eventonight
      queue: events_popularity_queue
      routingKey: payments.guest-order.confirmed
    - exchange: eventonight
      queue: events_popularity_queue
      routingKey: payments.order.claimed
    - exchange: eventonight
      queue: events_popularity_queue
      routingKey: payments.ticket-holder.updated
    - exchange: eventonight
      queue: media_queue
      routingKey: user.deleted
    - exchange: eventonight
      queue: media_queue
      routingKey: event.deleted
    - exchange: eventonight
      queue: media_queue
      routingKey: chat.message.deleted
    - exchange: eventonight
      queue: media_queue
      routingKey: event.published
    - exchange: eventonight
      queue: media_queue
      routingKey: event.hidden-pictures.updated
    - exchange: eventonight
      queue: interactions_queue
      routingKey: user.created
    - exchange: eventonight
      queue: interactions_queue
      routingKey: user.updated
    - exchange: eventonight
      queue: interactions_queue
      routingKey: user.deleted
    - exchange: eventonight
      queue: interactions_queue
      routingKey: event.created
    - exchange: eventonight
      queue: interactions_queue
      routingKey: event.updated
    - exchange: eventonight
      queue: interactions_queue
      routingKey: event.published
    - exchange: eventonight
      queue: interactions_queue
      routingKey: event.cancelled
    - exchange: eventonight
      queue: interactions_queue
      routingKey: event.completed
    - exchange: eventonight
      queue: interactions_queue
      routingKey: event.deleted
    - exchange: eventonight
      queue: interactions_queue
      routingKey: payments.order.confirmed
    - exchange: eventonight
      queue: interactions_queue
      routingKey: payments.order.claimed
    - exchange: eventonight
      queue: interactions_queue
      routingKey: payments.order.refunded
    - exchange: eventonight
      queue: interactions_queue
      routingKey: payments.ticket-holder.updated
    - exchange: eventonight
      queue: interactions_queue
      routingKey: moderation.restriction.updated
    - exchange: eventonight
      queue: chat_queue
      routingKey: user.created
    - exchange: eventonight
      queue: chat_queue
      routingKey: user.updated
    - exchange: eventonight
      queue: chat_queue
      routingKey: user.deleted
    - exchange: eventonight
      queue: chat_queue
      routingKey: payments.guest-message.sent
    - exchange: eventonight
      queue: chat_queue
      routingKey: payments.guest-message.erased
    - exchange: eventonight
      queue: chat_queue
      routingKey: interactions.block.created
    - exchange: eventonight
      queue: chat_queue
      routingKey: interactions.block.deleted
    - exchange: eventonight
      queue: chat_queue
      routingKey: interactions.follow.created
    - exchange: eventonight
      queue: chat_queue
      routingKey: interactions.follow.deleted
    - exchange: eventonight
      queue: chat_queue
      routingKey: payments.order.confirmed
    - exchange: eventonight
      queue: chat_queue
      routingKey: payments.order.claimed
    - exchange: eventonight
      queue: chat_queue
      routingKey: payments.order.refunded
    - exchange: eventonight
      queue: chat_queue
      routingKey: payments.ticket-holder.updated
    - exchange: eventonight
      queue: chat_queue
      routingKey: moderation.restriction.updated
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: user.created
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: user.updated
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: user.deleted
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: event.created
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: event.updated
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: event.published
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: event.cancelled
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: event.completed
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: event.deleted
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: moderation.restriction.updated
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: moderation.verification-denial.reversed
    - exchange: eventonight
      queue: ticketing_queue
      routingKey: security.notice.objected
    - exchange: eventonight
      queue: notifications_queue
      routingKey: interactions.follow.created
    - exchange: eventonight
      queue: notifications_queue
      routingKey: interactions.follow.deleted
    - exchange: eventonight
      queue: notifications_queue
      routingKey: interactions.block.created
    - exchange: eventonight
      queue: notifications_queue
      routingKey: interactions.block.deleted
    - exchange: eventonight
      queue: notifications_queue
      routingKey: interactions.privacy.updated
    - exchange: eventonight
      queue: notifications_queue
      routingKey: interactions.review.created
    - exchange: eventonight
      queue: notifications_queue
      routingKey: interactions.review.replied
    - exchange: eventonight
      queue: notifications_queue
      routingKey: interactions.review.reply-deleted
    - exchange: eventonight
      queue: notifications_queue
      routingKey: interactions.review.deleted
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.order.confirmed
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.order.refunded
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.guest-order.confirmed
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.guest-order.refunded
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.order.resend-requested
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.guest-order.resend-requested
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.order.ticket-reissued
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.guest-order.ticket-reissued
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.ticket-holder.updated
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.ticket-transfer.offered
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.ticket-transfer.expired
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.order.claimed
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.complimentary-order.updated
    - exchange: eventonight
      queue: notifications_queue
      routingKey: waiting-list.entry.updated
    - exchange: eventonight
      queue: notifications_queue
      routingKey: waiting-list.resale.updated
    - exchange: eventonight
      queue: notifications_queue
      routingKey: organizer-message.created
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.order.refund-failed
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.guest-order.refund-failed
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.order.refund-held
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.guest-order.refund-held
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.order.refund-released
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.guest-order.refund-released
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.sale-alert.released
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.lost-order.refunded
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.order.rejected
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.guest-order.rejected
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.order.disputed
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.guest-order.disputed
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.warning.received
    - exchange: eventonight
      queue: notifications_queue
      routingKey: payments.payout.updated
    - exchange: eventonight
      queue: notifications_queue
      routingKey: team.member.invited
    - exchange: eventonight
      queue: notifications_queue
      routingKey: interactions.attendance.created
    - exchange: eventonight
      queue: notifications_queue
      routingKey: event.created
    - exchange: eventonight
      queue: notifications_queue
      routingKey: event.updated
    - exchange: eventonight
      queue: notifications_queue
      routingKey: event.published
    - exchange: eventonight
      queue: notifications_queue
      routingKey: event.artist.announced
    - exchange: eventonight
      queue: notifications_queue
      routingKey: event.cancelled
    - exchange: eventonight
      queue: notifications_queue
      routingKey: event.completed
    - exchange: eventonight
      queue: notifications_queue
      routingKey: event.deleted
    - exchange: eventonight
      queue: notifications_queue
      routingKey: event.publication.failed
    - exchange: eventonight
      queue: notifications_queue
      routingKey: event.collaborator.invited
    - exchange: eventonight
      queue: notifications_queue
      routingKey: user.updated
    - exchange: eventonight
      queue: notifications_queue
      routingKey: user.deleted
    - exchange: eventonight
      queue: notifications_queue
      routingKey: moderation.restriction.updated
    - exchange: eventonight
      queue: notifications_chat_queue
      routingKey: chat.message.created
    - exchange: eventonight
      queue: notifications_chat_queue
      routingKey: chat.message.updated
    - exchange: eventonight
      queue: notifications_chat_queue
      routingKey: chat.message.deleted
    - exchange: eventonight
      queue: notifications_codes_queue
      routingKey: payments.guest-code.requested
    - exchange: eventonight
      queue: notifications_codes_queue
      routingKey: moderation.notice.created
    - exchange: eventonight
      queue: notifications_likes_queue
      routingKey: interactions.like.created
    - exchange: eventonight
      queue: notifications_likes_queue
      routingKey: interactions.like.deleted
    - exchange: eventonight.journey
      queue: journey_users
      routingKey: '#'
    - exchange: eventonight.journey
      queue: journey_events
      routingKey: '#'
    - exchange: eventonight.journey
      queue: journey_media
      routingKey: '#'
    - exchange: eventonight.journey
      queue: journey_interactions
      routingKey: '#'
    - exchange: eventonight.journey
      queue: journey_chat
      routingKey: '#'
    - exchange: eventonight.journey
      queue: journey_ticketing
      routingKey: '#'
    - exchange: eventonight.journey
      queue: journey_notifications
      routingKey: '#'
    users:
    - name: users
      permissions:
        configure: ^$
        write: ^(eventonight|amq\.default|(users_queue|users_verification_queue|events\-service\-queue|events_popularity_queue|media_queue|interactions_queue|chat_queue|ticketing_queue|notifications_queue|notifications_chat_queue|notifications_codes_queue|notifications_likes_queue)(\.\d+)?)$|^eventonight\.journey$
        read: ^((users_queue|users_verification_queue)(\.\d+)?|(users_queue|users_verification_queue|events\-service\-queue|events_popularity_queue|media_queue|interactions_queue|chat_queue|ticketing_queue|notifications_queue|notifications_chat_queue|notifications_codes_queue|notifications_likes_queue)\.dlq)$|^journey_users(\.dlq)?$
      secretRef:
        name: users-rabbitmq
    - name: events
      permissions:
        configure: ^$
        write: ^(eventonight|(events\-service\-queue|events_popularity_queue)\.dlq)$|^eventonight\.journey$
        read: ^(events\-service\-queue|events_popularity_queue)(\.\d+)?$|^journey_events(\.dlq)?$
      secretRef:
        name: events-rabbitmq
    - name: media
      permissions:
        configure: ^$
        write: ^(eventonight|(media_queue)\.dlq)$|^eventonight\.journey$
        read: ^(media_queue)(\.\d+)?$|^journey_media(\.dlq)?$
      secretRef:
        name: media-rabbitmq
    - name: interactions
      permissions:
        configure: ^$
        write: ^(eventonight|(interactions_queue)\.dlq)$|^eventonight\.journey$
        read: ^(interactions_queue)(\.\d+)?$|^journey_interactions(\.dlq)?$
      secretRef:
        name: interactions-rabbitmq
    - name: chat
      permissions:
        configure: ^$
        write: ^(eventonight|(chat_queue)\.dlq)$|^eventonight\.journey$
        read: ^(chat_queue)(\.\d+)?$|^journey_chat(\.dlq)?$
      secretRef:
        name: chat-rabbitmq
    - name: ticketing
      permissions:
        configure: ^$
        write: ^(eventonight|(ticketing_queue)\.dlq)$|^eventonight\.journey$
        read: ^(ticketing_queue)(\.\d+)?$|^journey_ticketing(\.dlq)?$
      secretRef:
        name: ticketing-rabbitmq
    - name: notifications
      permissions:
        configure: ^$
        write: ^(eventonight|(notifications_queue|notifications_chat_queue|notifications_codes_queue|notifications_likes_queue)\.dlq)$|^eventonight\.journey$
        read: ^(notifications_queue|notifications_chat_queue|notifications_codes_queue|notifications_likes_queue)(\.\d+)?$|^journey_notifications(\.dlq)?$
      secretRef:
        name: notifications-rabbitmq
    # END generated
  identity:
    keycloak:
      url: http://keycloak:8080
      adminSecretRef: {name: keycloak-admin}
      deployment: keycloak
      database:
        host: postgres
        name: postgres
        secretRef: {name: keycloak-database}
    realm:
      name: eventonight
      applicationURL: https://eventonight.example/
      loginTheme: eventonight
      emailTheme: eventonight
      mail:
        host: smtp.eventonight.example
        port: 587
        encryption: StartTLS
        secretRef: {name: smtp}
        sender: hello@eventonight.example
    roles: [member, organization, service, platform, admin, support]
    clients:
    - clientId: users-service
      secretRef: {name: users-client}
      directAccessGrants: true
      redirectURIs: [/authorization]
      backchannelLogoutURL: http://notifications:9060/backchannel-logout
      serviceAccountRoles: [service]
      realmManagementRoles: [manage-users, view-users, query-users, view-realm, view-events]
    - clientId: events-service
      secretRef: {name: events-client}
      serviceAccountRoles: [service]
    - clientId: interactions-service
      secretRef: {name: interactions-client}
      serviceAccountRoles: [service]
    - clientId: chat-service
      secretRef: {name: chat-client}
      serviceAccountRoles: [service]
    - clientId: ticketing-service
      secretRef: {name: ticketing-client}
      serviceAccountRoles: [service]
    - clientId: notifications-service
      secretRef: {name: notifications-client}
      serviceAccountRoles: [service]
    - clientId: synthetic-journey
      secretRef: {name: synthetic-journey-client}
  mongodb:
    replicaSets:
    - name: rs0
      members: 3
      statefulSet: {name: mongodb}
      keyfileSecretRef: {name: mongodb-keyfile}
      adminSecretRef: {name: mongodb-admin}
      databases:
      - {name: users_db, user: users, secretRef: {name: users-mongodb}}
      - {name: eventonight_events, user: events, secretRef: {name: events-mongodb}}
      - {name: interactions_db, user: interactions, secretRef: {name: interactions-mongodb}}
      - {name: chat_db, user: chat, secretRef: {name: chat-mongodb}}
      - {name: ticketing_db, user: ticketing, secretRef: {name: ticketing-mongodb}}
      - {name: notifications_db, user: notifications, secretRef: {name: notifications-mongodb}}
  objectStore:
    endpoint: http://s3:8333
    secretRef: {name: object-store}
  backup:
    schedule: 0 3 * * *
    retentionDays: 14
    repository:
      passwordSecretRef: {name: backup-password}
      s3:
        endpoint: https://s3.backups.example
        bucket: eventonight-backups
        secretRef: {name: backup-s3}
  cache:
    url: redis://redis:6379/0
    secretRef: {name: redis}
  payments:
    provider: stripe
    secretRef: {name: stripe}
    payouts: {mode: connect, delayDays: 3}
    fee:
      percent: "2.5"
      fixed: {EUR: "0.37"}
    currencies: [EUR]
