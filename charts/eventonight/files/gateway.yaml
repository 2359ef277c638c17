# Generated; see scripts/generate.
arguments:
- --entrypoints.web.address=:8000
- --entrypoints.web.http.maxheaderbytes=32768
- --entrypoints.web.transport.respondingtimeouts.readtimeout=60s
- --entrypoints.web.transport.respondingtimeouts.idletimeout=90s
- --entrypoints.web.transport.lifecycle.gracetimeout=20s
- --global.checknewversion=false
- --global.sendanonymoususage=false
- --log.level=WARN
- --log.nocolor
- --accesslog=true
- --accesslog.format=json
- --accesslog.fields.defaultmode=drop
- --accesslog.fields.names.StartUTC=keep
- --accesslog.fields.names.RequestMethod=keep
- --accesslog.fields.names.ServiceName=keep
- --accesslog.fields.names.DownstreamStatus=keep
- --accesslog.fields.names.DownstreamContentSize=keep
- --accesslog.fields.names.Duration=keep
- --accesslog.fields.headers.defaultmode=drop
- --accesslog.fields.headers.names.X-Request-Id=keep
- --ping.manualrouting=true
dynamic:
  http:
    routers:
      ready:
        rule: Path(`/ping`)
        service: ping@internal
        entryPoints:
        - web
        priority: 1000000
      users:
        rule: Host(`users.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: users
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-users
        - retry
      users-bodies:
        rule: Host(`users.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: users
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
      api-users:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/users(/|$)`) && !PathRegexp(`(?i)^/api/users(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: users
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-users
        - retry
        - compress
        - strip-users
      api-users-bodies:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/users(/|$)`) && !PathRegexp(`(?i)^/api/users(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: users
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
        - compress
        - strip-users
      events:
        rule: Host(`events.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: events
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-events
        - retry
      events-bodies:
        rule: Host(`events.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: events
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
      api-events:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/events(/|$)`) && !PathRegexp(`(?i)^/api/events(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: events
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-events
        - retry
        - compress
        - strip-events
      api-events-bodies:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/events(/|$)`) && !PathRegexp(`(?i)^/api/events(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: events
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
        - compress
        - strip-events
      media:
        rule: Host(`media.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: media
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit-uploads
        - in-flight-uploads
        - breaker-media
        - retry
      media-bodies:
        rule: Host(`media.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: media
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit-uploads
        - in-flight-uploads
        - retry
      api-media:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/media(/|$)`) && !PathRegexp(`(?i)^/api/media(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: media
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit-uploads
        - in-flight-uploads
        - breaker-media
        - retry
        - strip-media
      api-media-bodies:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/media(/|$)`) && !PathRegexp(`(?i)^/api/media(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: media
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit-uploads
        - in-flight-uploads
        - retry
        - strip-media
      interactions:
        rule: Host(`interactions.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: interactions
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-interactions
        - retry
      interactions-bodies:
        rule: Host(`interactions.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: interactions
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
      api-interactions:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/interactions(/|$)`) && !PathRegexp(`(?i)^/api/interactions(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: interactions
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-interactions
        - retry
        - compress
        - strip-interactions
      api-interactions-bodies:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/interactions(/|$)`) && !PathRegexp(`(?i)^/api/interactions(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: interactions
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
        - compress
        - strip-interactions
      chat:
        rule: Host(`chat.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: chat
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-chat
        - retry
      chat-bodies:
        rule: Host(`chat.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: chat
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
      api-chat:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/chat(/|$)`) && !PathRegexp(`(?i)^/api/chat(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: chat
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-chat
        - retry
        - compress
        - strip-chat
      api-chat-bodies:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/chat(/|$)`) && !PathRegexp(`(?i)^/api/chat(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: chat
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
        - compress
        - strip-chat
      ticketing:
        rule: Host(`ticketing.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: ticketing
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-ticketing
        - retry
      ticketing-bodies:
        rule: Host(`ticketing.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: ticketing
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
      api-ticketing:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/ticketing(/|$)`) && !PathRegexp(`(?i)^/api/ticketing(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: ticketing
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-ticketing
        - retry
        - compress
        - strip-ticketing
      api-ticketing-bodies:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/ticketing(/|$)`) && !PathRegexp(`(?i)^/api/ticketing(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: ticketing
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
        - compress
        - strip-ticketing
      door:
        rule: Host(`ticketing.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && PathRegexp(`^/(door/|tickets/[^/]+/(verify|admission)$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: ticketing
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-ticketing
        - retry
      door-bodies:
        rule: Host(`ticketing.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && PathRegexp(`^/(door/|tickets/[^/]+/(verify|admission)$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: ticketing
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
      api-door:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/ticketing(/|$)`) && !PathRegexp(`(?i)^/api/ticketing(/|%2F)+(internal|metrics)((/|%2F)|$)`) && PathRegexp(`^/api/ticketing/(door/|tickets/[^/]+/(verify|admission)$)`)
          && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: ticketing
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - breaker-ticketing
        - retry
        - compress
        - strip-ticketing
      api-door-bodies:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/ticketing(/|$)`) && !PathRegexp(`(?i)^/api/ticketing(/|%2F)+(internal|metrics)((/|%2F)|$)`) && PathRegexp(`^/api/ticketing/(door/|tickets/[^/]+/(verify|admission)$)`)
          && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: ticketing
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
        - in-flight
        - retry
        - compress
        - strip-ticketing
      notifications:
        rule: Host(`notifications.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: notifications
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors-credentials
        - limit
        - breaker-notifications
        - retry
      notifications-bodies:
        rule: Host(`notifications.@HOST@`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: notifications
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors-credentials
        - limit
        - retry
      api-notifications:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/notifications(/|$)`) && !PathRegexp(`(?i)^/api/notifications(/|%2F)+(internal|metrics)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: notifications
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors-credentials
        - limit
        - breaker-notifications
        - retry
        - strip-notifications
      api-notifications-bodies:
        rule: Host(`@HOST@`) && PathRegexp(`^/api/notifications(/|$)`) && !PathRegexp(`(?i)^/api/notifications(/|%2F)+(internal|metrics)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: notifications
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors-credentials
        - limit
        - retry
        - strip-notifications
      auth-admin:
        rule: Host(`auth.@HOST@`) && PathRegexp(`^/(admin|realms/master)(/|$)`)
        service: auth
        entryPoints:
        - web
        middlewares:
        - security-headers
        - limit
      auth-root:
        rule: Host(`auth.@HOST@`) && Path(`/`)
        service: auth
        entryPoints:
        - web
        middlewares:
        - security-headers
        - limit
        - home
      auth-forms:
        rule: Host(`auth.@HOST@`) && PathRegexp(`^/realms/@REALM@/login-actions/(authenticate|required-action)$`)
        service: auth
        entryPoints:
        - web
        middlewares:
        - security-headers
        - limit
        - original-uri
        - form-guard
      auth:
        rule: Host(`auth.@HOST@`) && Method(`GET`) && PathRegexp(`^(/realms/@REALM@/(\.well-known/openid-configuration|protocol/openid-connect/(auth|certs)|login-actions/(action-token|restart|detached-info))|/resources/[^;%\\]*)$`)
        service: auth
        entryPoints:
        - web
        middlewares:
        - security-headers
        - cors
        - limit
      mail:
        rule: Host(`mail.@HOST@`)
        service: mail
        entryPoints:
        - web
        middlewares:
        - security-headers
        - limit
        - prefix-mail
      payments:
        rule: Host(`payments.@HOST@`)
        service: payments
        entryPoints:
        - web
        middlewares:
        - security-headers
        - limit
        - prefix-payments
      frontend:
        rule: Host(`@HOST@`) && !PathPrefix(`/api/`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics|health)((/|%2F)|$)`) && !HeaderRegexp(`Content-Length`, `[1-9]`)
        service: frontend
        entryPoints:
        - web
        middlewares:
        - security-headers
        - limit-uploads
        - breaker-frontend
        - retry
      frontend-bodies:
        rule: Host(`@HOST@`) && !PathPrefix(`/api/`) && !PathRegexp(`(?i)^(/|%2F)+(internal|metrics|health)((/|%2F)|$)`) && HeaderRegexp(`Content-Length`, `[1-9]`)
        service: frontend
        entryPoints:
        - web
        middlewares:
        - security-headers
        - limit-uploads
        - retry
      icon:
        rule: Path(`/favicon.ico`) && (Host(`users.@HOST@`) || Host(`events.@HOST@`) || Host(`media.@HOST@`) || Host(`interactions.@HOST@`) || Host(`chat.@HOST@`) || Host(`ticketing.@HOST@`) || Host(`notifications.@HOST@`)
          || Host(`auth.@HOST@`) || Host(`mail.@HOST@`) || Host(`payments.@HOST@`))
        service: frontend
        entryPoints:
        - web
        middlewares:
        - security-headers
        - limit
        priority: 1000000
    middlewares:
      security-headers:
        headers:
          contentTypeNosniff: true
          stsSeconds: 31536000
          forceSTSHeader: true
      cors:
        headers:
          customResponseHeaders:
            Access-Control-Allow-Origin: '*'
      cors-credentials:
        headers:
          accessControlAllowOriginListRegex:
          - .+
          accessControlAllowCredentials: true
          accessControlAllowMethods:
          - GET
          - HEAD
          - POST
          - PUT
          - PATCH
          - DELETE
          - OPTIONS
          accessControlAllowHeaders:
          - Authorization
          - Content-Type
          - X-Request-Id
          accessControlExposeHeaders:
          - X-Request-Id
          - Retry-After
          accessControlMaxAge: 600
          addVaryHeader: true
      limit:
        rateLimit:
          average: 1
          burst: 1
      limit-uploads:
        rateLimit:
          average: 5
          burst: 5
      in-flight:
        inFlightReq:
          amount: 1
          sourceCriterion:
            ipStrategy:
              depth: 0
      in-flight-uploads:
        inFlightReq:
          amount: 5
          sourceCriterion:
            ipStrategy:
              depth: 0
      retry:
        retry:
          attempts: 3
          initialInterval: 100ms
      compress:
        compress:
          includedContentTypes:
          - application/json
      breaker-users:
        circuitBreaker:
          expression: NetworkErrorRatio() > 0.30
          fallbackDuration: 2s
          recoveryDuration: 2s
      breaker-events:
        circuitBreaker:
          expression: NetworkErrorRatio() > 0.30
          fallbackDuration: 2s
          recoveryDuration: 2s
      breaker-media:
        circuitBreaker:
          expression: NetworkErrorRatio() > 0.30
          fallbackDuration: 2s
          recoveryDuration: 2s
      breaker-interactions:
        circuitBreaker:
          expression: NetworkErrorRatio() > 0.30
          fallbackDuration: 2s
          recoveryDuration: 2s
      breaker-chat:
        circuitBreaker:
          expression: NetworkErrorRatio() > 0.30
          fallbackDuration: 2s
          recoveryDuration: 2s
      breaker-ticketing:
        circuitBreaker:
          expression: NetworkErrorRatio() > 0.30
          fallbackDuration: 2s
          recoveryDuration: 2s
      breaker-notifications:
        circuitBreaker:
          expression: NetworkErrorRatio() > 0.30
          fallbackDuration: 2s
          recoveryDuration: 2s
      breaker-frontend:
        circuitBreaker:
          expression: NetworkErrorRatio() > 0.30
          fallbackDuration: 2s
          recoveryDuration: 2s
      strip-users:
        stripPrefix:
          prefixes:
          - /api/users
      strip-events:
        stripPrefix:
          prefixes:
          - /api/events
      strip-media:
        stripPrefix:
          prefixes:
          - /api/media
      strip-interactions:
        stripPrefix:
          prefixes:
          - /api/interactions
      strip-chat:
        stripPrefix:
          prefixes:
          - /api/chat
      strip-ticketing:
        stripPrefix:
          prefixes:
          - /api/ticketing
      strip-notifications:
        stripPrefix:
          prefixes:
          - /api/notifications
      home:
        redirectRegex:
          regex: ^https?://auth[.]([^/]+)/$
          replacement: //${1}/
      prefix-mail:
        addPrefix:
          prefix: /mail
      prefix-payments:
        addPrefix:
          prefix: /pay
      original-uri:
        headers:
          customRequestHeaders:
            X-Forwarded-Uri: ''
      form-guard:
        forwardAuth:
          address: http://users:9000/internal/sign-in-forms
          trustForwardHeader: true
          authRequestHeaders:
          - Accept-Language
          - Content-Type
          - Content-Encoding
          forwardBody: true
          maxBodySize: 65536
          maxResponseBodySize: 65536
    services:
      users:
        loadBalancer:
          servers:
          - url: http://users:9000
          serversTransport: default
      events:
        loadBalancer:
          servers:
          - url: http://events:9010
          serversTransport: default
      media:
        loadBalancer:
          servers:
          - url: http://media:9020
          serversTransport: default
      interactions:
        loadBalancer:
          servers:
          - url: http://interactions:9030
          serversTransport: default
      chat:
        loadBalancer:
          servers:
          - url: http://chat:9040
          serversTransport: default
      ticketing:
        loadBalancer:
          servers:
          - url: http://ticketing:9050
          serversTransport: default
      notifications:
        loadBalancer:
          servers:
          - url: http://notifications:9060
          serversTransport: default
          sticky:
            cookie:
              name: notifications_sticky
              httpOnly: true
      frontend:
        loadBalancer:
          servers:
          - url: http://frontend:9070
          serversTransport: default
      auth:
        loadBalancer:
          servers:
          - url: http://keycloak:8080
          serversTransport: default
      mail:
        loadBalancer:
          servers:
          - url: http://portal:8079
          serversTransport: default
      payments:
        loadBalancer:
          servers:
          - url: http://payments:8090
          serversTransport: default
    serversTransports:
      default:
        forwardingTimeouts:
          dialTimeout: 3s
          responseHeaderTimeout: 30s
          idleConnTimeout: 5s
