# Stands in for Alertmanager's image where no image registry answers.
FROM offline/prometheus:2
USER root
RUN apt-get update && apt-get install --yes --no-install-recommends prometheus-alertmanager \
 && ln -s prometheus-alertmanager /usr/bin/alertmanager && rm -rf /var/lib/apt/lists/*
USER nobody
