"""Types for the services' images, replicas, resources, autoscaling and gateway."""

from typing import Annotated, Literal

from msgspec import Meta, field

from eventonight_operator.spec.pod import PodSettings
from eventonight_operator.spec.value_types import (
    Camel,
    CpuQuantity,
    Image,
    Memory,
    PortNumber,
    PublicHost,
    Replicas,
    SecretRef,
    ServiceName,
)


class Amounts(Camel, frozen=True, kw_only=True, rename="camel"):
    """CPU and memory quantities."""

    cpu: Annotated[CpuQuantity, Meta(description="CPU quantity, e.g. 100m.")] | None = None
    memory: Annotated[Memory, Meta(description="Memory, e.g. 256Mi.")] | None = None


class Resources(Camel, frozen=True, kw_only=True, rename="camel"):
    """Resource requests and limits of a service's container."""

    requests: Annotated[Amounts, Meta(description="CPU and memory reserved for the pod.")] = (
        Amounts(cpu="50m", memory="160Mi")
    )
    limits: Annotated[Amounts, Meta(description="Maximum CPU and memory the pod may use.")] = (
        Amounts(memory="384Mi")
    )


class Defaults(Camel, frozen=True, kw_only=True, rename="camel"):
    """Settings for services that do not override them."""

    replicas: Annotated[
        Replicas, Meta(description="Default number of pods per service. Set by kubectl scale.")
    ] = 2
    image: Annotated[Image, Meta(description="Default container image of the services.")] | None = (
        None
    )
    image_pull_policy: Annotated[
        Literal["Always", "IfNotPresent", "Never"],
        Meta(description="Image pull policy of the services."),
    ] = "IfNotPresent"
    image_pull_secrets: Annotated[
        list[SecretRef], Meta(max_length=4, description="Secrets for the image registry.")
    ] = field(default_factory=list)
    resources: Annotated[Resources, Meta(description="Default resource requests and limits.")] = (
        Resources()
    )


class Gateway(Camel, frozen=True, kw_only=True, rename="camel"):
    """Public host name, rate limits and proxy settings of the gateway."""

    host: Annotated[
        PublicHost,
        Meta(description="Public host name, including the port if it is not the default."),
    ]
    scheme: Annotated[Literal["http", "https"], Meta(description="Scheme of public URLs.")] = "http"
    requests_per_second: Annotated[
        int,
        Meta(
            ge=1,
            le=100_000,
            description="Average requests per second allowed per client IP address.",
        ),
    ] = 300
    burst: Annotated[
        int, Meta(ge=1, le=100_000, description="Maximum burst of requests per client.")
    ] = 600
    identity_admin: Annotated[
        bool,
        Meta(description="Expose Keycloak's admin console and master realm publicly."),
    ] = False
    trusted_hops: Annotated[
        int,
        Meta(
            ge=0,
            le=10,
            description="Number of proxies before the gateway whose X-Forwarded-For is trusted.",
        ),
    ] = 0


class ScalingMetric(Camel, frozen=True, kw_only=True, rename="camel"):
    """An autoscaling metric used in addition to CPU utilization."""

    name: Annotated[
        Literal["queueDepth", "sockets", "holdsPerSecond", "emailBacklog"],
        Meta(
            description="Metric to scale on: messages waiting in the service's queues "
            "(queueDepth), connected clients (sockets), ticket reservations per second "
            "(holdsPerSecond) or emails waiting to be sent (emailBacklog)."
        ),
    ]
    target: (
        Annotated[
            int,
            Meta(
                ge=1,
                le=1_000_000,
                description="Target value per pod. Defaults to 1000 for queueDepth, 2000 for "
                "sockets, 50 for holdsPerSecond and 500 for emailBacklog.",
            ),
        ]
        | None
    ) = None


class Autoscaling(Camel, frozen=True, kw_only=True, rename="camel"):
    """HorizontalPodAutoscaler settings. Mutually exclusive with `replicas`."""

    min_replicas: Annotated[int, Meta(ge=1, le=100, description="Minimum number of pods.")] = 2
    max_replicas: Annotated[int, Meta(ge=1, le=100, description="Maximum number of pods.")]
    target_cpu_utilization_percentage: Annotated[
        int,
        Meta(ge=1, le=100, description="Target average CPU usage, in percent of the CPU request."),
    ] = field(default=70, name="targetCPUUtilizationPercentage")
    metrics: Annotated[
        list[ScalingMetric],
        Meta(
            max_length=3,
            description="Metrics in addition to CPU. The one that requires the most pods wins.",
        ),
    ] = field(default_factory=list)


class DisruptionBudget(Camel, frozen=True, kw_only=True, rename="camel"):
    """PodDisruptionBudget settings of a service."""

    min_available: Annotated[
        int,
        Meta(
            ge=0, le=100, description="Pods that must stay available during voluntary disruptions."
        ),
    ] = 1


# Optional capabilities of a service, in addition to the broker, database and cache.
Need = Literal[
    "geocoder", "host", "mail", "objectStore", "payments", "sockets", "uploads", "wallet"
]


class ServiceSpec(Camel, frozen=True, kw_only=True, rename="camel"):
    """Deployment settings of one application service."""

    name: Annotated[
        ServiceName, Meta(description="Unique name of the service. Must be a DNS-1035 label.")
    ]
    port: Annotated[PortNumber, Meta(description="Port that the service listens on.")]
    needs: Annotated[
        list[Need],
        Meta(
            max_length=8,
            description="Optional capabilities of the service. geocoder: gets the geocoder's URL. "
            "host: serves the web app on the "
            "public host. mail: gets the SMTP settings. objectStore: gets the S3 credentials. "
            "payments: gets the payment provider's credentials. sockets: uses long-lived, sticky "
            "connections. uploads: gets higher gateway limits for images. wallet: gets the Apple "
            "Wallet and Google Wallet keys.",
        ),
    ] = field(default_factory=list)
    image: (
        Annotated[Image, Meta(description="Container image. Overrides defaults.image.")] | None
    ) = None
    replicas: Annotated[Replicas, Meta(description="Fixed number of pods.")] | None = None
    autoscaling: (
        Annotated[
            Autoscaling, Meta(description="Autoscaling settings. Cannot be combined with replicas.")
        ]
        | None
    ) = None
    external_autoscaler: Annotated[
        bool,
        Meta(
            description="Leave the number of pods to another autoscaler, such as KEDA. Cannot be "
            "combined with replicas or autoscaling."
        ),
    ] = False
    pod: Annotated[PodSettings, Meta(description="Additions to the pod template.")] | None = None
    pod_disruption_budget: (
        Annotated[
            DisruptionBudget,
            Meta(
                description="PodDisruptionBudget settings. Services with several pods default to "
                "minAvailable 1."
            ),
        ]
        | None
    ) = None
    resources: (
        Annotated[Resources, Meta(description="Requests and limits. Overrides defaults.resources.")]
        | None
    ) = None
