# Stands in for both Prometheus and Alertmanager, of which conda-forge has no current builds.
# The build context is the folder of the program that `python -m local.go prometheus` prints.
ARG BASE_IMAGE
FROM ${BASE_IMAGE}
RUN apt-get update \
 && apt-get install --yes --no-install-recommends prometheus-alertmanager \
 && ln -s prometheus-alertmanager /usr/bin/alertmanager && rm -rf /var/lib/apt/lists/*
COPY prometheus /usr/bin/
USER nobody
