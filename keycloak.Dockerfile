# Keycloak prebuilt with the chart's options, so pods skip the build step at startup. Use this image
# with the Helm value keycloak.prebuilt=true.
ARG KEYCLOAK_IMAGE=quay.io/keycloak/keycloak:26.7.3
FROM ${KEYCLOAK_IMAGE}
RUN /opt/keycloak/bin/kc.sh build --db=postgres --health-enabled=true --metrics-enabled=true
