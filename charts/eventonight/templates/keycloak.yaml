{{- if .Values.keycloak.enabled }}
{{- $component := list . "keycloak" }}
{{- $v := .Values.keycloak }}
{{- /*
Block rolling upgrades across minor versions, which would migrate the database while old pods use
it. Tags without a version are not checked.
*/}}
{{- $running := lookup "apps/v1" "Deployment" .Release.Namespace "keycloak" }}
{{- if or (dig "spec" "replicas" 0 $running) (dig "status" "replicas" 0 $running) }}
{{- $minor := `:\d\d\.\d+` }}
{{- $old := regexFind $minor (first $running.spec.template.spec.containers).image | trimPrefix ":" }}
{{- $new := regexFind $minor .Values.images.keycloak | trimPrefix ":" }}
{{- if and $old $new (ne $old $new) }}
{{- fail (printf "images.keycloak: the running version %s cannot run beside %s. Back up the database and stop Keycloak first: kubectl --namespace %s scale deployment/keycloak --replicas=0" $old $new .Release.Namespace) }}
{{- end }}
{{- end }}
{{- $database := include "etn.postgres" . | fromYaml }}
{{- $ca := "" }}
{{- $options := "" }}
{{- if $database.tls }}
{{- $ca = $database.caSecret }}
{{- $options = printf "?sslmode=verify-full&%s" (empty $ca | ternary "sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory" "sslrootcert=/run/secrets/postgres/ca.crt") }}
{{- end }}
{{- /* Without a socket timeout, connections to a failed node would block the pool for minutes. */}}
{{- if (.Values.postgres.cloudNativePG).enabled }}{{ $options = print $options "&targetServerType=primary&socketTimeout=30" }}{{ end }}
{{- $theme := .Files.Glob "files/themes/eventonight/**" }}
apiVersion: v1
kind: Service
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
spec:
  selector:
    {{- include "etn.selector" $component | nindent 4 }}
  ports:
  - {name: http, port: 8080}
  - {name: management, port: 9000}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
spec:
  # On an empty database, replicas race to create the schema. The loser exits and is restarted.
  replicas: {{ $v.replicas }}
  selector:
    matchLabels:
      {{- include "etn.selector" $component | nindent 6 }}
  template:
    metadata:
      {{- include "etn.podMetadata" $component | nindent 6 }}
    spec:
      {{- include "etn.podSpec" (append $component 1000) | nindent 6 }}
      terminationGracePeriodSeconds: 60
      {{- if not $v.prebuilt }}
      initContainers:
      # The stock image is not built for PostgreSQL. Each pod runs the build into a volume, because
      # the root filesystem is read-only.
      - name: copy
        {{- include "etn.container" $component | nindent 8 }}
        command: [cp, -R, /opt/keycloak/lib/quarkus/., /built/]
        resources:
          {{- toYaml $v.resources | nindent 10 }}
        volumeMounts:
        - {name: built, mountPath: /built}
      - name: build
        {{- include "etn.container" $component | nindent 8 }}
        command:
        - /opt/keycloak/bin/kc.sh
        - build
        - --db=postgres
        - --health-enabled=true
        - --metrics-enabled=true
        env:
        - {name: JAVA_OPTS_KC_HEAP, value: {{ $v.heap | quote }}}
        - {name: JAVA_OPTS_GC, value: -XX:+UseSerialGC}
        resources:
          {{- toYaml $v.resources | nindent 10 }}
        volumeMounts:
        - {name: built, mountPath: /opt/keycloak/lib/quarkus}
        - {name: data, mountPath: /opt/keycloak/data}
        - {name: tmp, mountPath: /tmp}
      {{- end }}
      containers:
      - name: keycloak
        {{- include "etn.container" $component | nindent 8 }}
        command:
        - /opt/keycloak/bin/kc.sh
        - start
        - --optimized
        - --http-enabled=true
        - --http-port=8080
        - --http-management-port=9000
        - --hostname={{ .Values.scheme }}://auth.{{ .Values.host }}
        - --hostname-backchannel-dynamic=true
        - --proxy-headers=xforwarded
        - {{ printf "--db-url=jdbc:postgresql://%s:%d/%s%s" $database.host (int $database.port) $database.database $options | quote }}
        - --db-pool-max-size=10
        - --cache={{ if gt (int $v.replicas) 1 }}ispn{{ else }}local{{ end }}
        # Keycloak's event lines contain the typed username. See docs/security-logging.md.
        - --log-level=warn,org.keycloak.events:error
        {{- include "etn.env" (append $component "etn.keycloak.env") | nindent 8 }}
        ports:
        - {name: http, containerPort: 8080}
        - {name: management, containerPort: 9000}
        - {name: cluster, containerPort: 7800}
        startupProbe:
          httpGet: {path: /health/started, port: management}
          periodSeconds: 3
          timeoutSeconds: 3
          failureThreshold: 200
        readinessProbe:
          httpGet: {path: /health/ready, port: management}
          # Sign-ins wait for this probe after the database has restarted.
          periodSeconds: 2
          failureThreshold: 8
          timeoutSeconds: 5
        livenessProbe:
          # Keycloak creates its schema only at startup. If the database is re-created, it reports
          # healthy but returns 500. Requesting the nonexistent realm "none" bypasses the realm
          # cache and detects this.
          exec:
            command:
            - bash
            - -c
            - |
              status() {
                exec 3<>"/dev/tcp/127.0.0.1/$1" || return
                printf 'GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n' "$2" >&3
                read -r _ code _ <&3
                exec 3>&-
                echo "$code"
              }
              [ "$(status 9000 /health/live)" = 200 ] || exit 1
              [ "$(status 9000 /health/ready)" != 200 ] || [ "$(status 8080 /realms/none)" != 500 ]
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        resources:
          {{- toYaml $v.resources | nindent 10 }}
        volumeMounts:
        {{- if not $v.prebuilt }}
        - {name: built, mountPath: /opt/keycloak/lib/quarkus, readOnly: true}
        {{- end }}
        - {name: data, mountPath: /opt/keycloak/data}
        - {name: theme, mountPath: /opt/keycloak/themes/eventonight, readOnly: true}
        - {name: password-blacklists, mountPath: /opt/keycloak/data/password-blacklists, readOnly: true}
        - {name: tmp, mountPath: /tmp}
        {{- if $ca }}
        - {name: postgres-ca, mountPath: /run/secrets/postgres, readOnly: true}
        {{- end }}
      volumes:
      {{- with $ca }}
      - name: postgres-ca
        secret:
          secretName: {{ . }}
          # CloudNativePG stores the CA's private key in the same Secret.
          items: [{key: ca.crt, path: ca.crt}]
      {{- end }}
      {{- if not $v.prebuilt }}
      - name: built
        emptyDir: {sizeLimit: 256Mi}
      {{- end }}
      - name: data
        emptyDir: {sizeLimit: 256Mi}
      - name: password-blacklists
        configMap: {name: keycloak-password-blacklists}
      - name: theme
        configMap:
          name: keycloak-theme
          items:
          {{- range $path, $_ := $theme }}
          {{- $path = trimPrefix "files/themes/eventonight/" $path }}
          - {key: {{ replace "/" "." $path }}, path: {{ $path }}}
          {{- end }}
      - name: tmp
        emptyDir: {sizeLimit: 256Mi}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etn.metadata" (list . "keycloak-theme") | nindent 2 }}
data:
  {{- range $path, $content := $theme }}
  {{ trimPrefix "files/themes/eventonight/" $path | replace "/" "." }}: |
    {{- toString $content | nindent 4 }}
  {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etn.metadata" (list . "keycloak-password-blacklists") | nindent 2 }}
binaryData:
  common.txt: {{ .Files.Get "files/password-blacklists/common.txt" | b64enc }}
---
{{ include "etn.podDisruptionBudget" $component }}
{{- end }}

{{- define "etn.keycloak.env" -}}
{{ include "etn.secretEnv" (list . "KC_DB_USERNAME" "keycloakDatabase" "username") }}
{{ include "etn.secretEnv" (list . "KC_DB_PASSWORD" "keycloakDatabase" "password") }}
{{ include "etn.secretEnv" (list . "KC_BOOTSTRAP_ADMIN_USERNAME" "keycloakAdmin" "username") }}
{{ include "etn.secretEnv" (list . "KC_BOOTSTRAP_ADMIN_PASSWORD" "keycloakAdmin" "password") }}
# After SIGTERM, keep serving until the pod has left the Service and its connections have closed.
- {name: KC_SHUTDOWN_DELAY, value: 25s}
- {name: APPLICATION_URL, value: "{{ .Values.scheme }}://{{ .Values.host }}/"}
- {name: JAVA_OPTS_KC_HEAP, value: {{ .Values.keycloak.heap | quote }}}
- {name: JAVA_OPTS_GC, value: -XX:+UseSerialGC}
{{- end }}
