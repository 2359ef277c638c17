"""The services: how many, of which image, and how the world reaches them."""

from typing import Annotated, Literal

from msgspec import Meta, field

from eventonight_operator.spec.value_types import (
    Camel,
    Image,
    Memory,
    PortNumber,
    Processor,
    PublicHost,
    Replicas,
    SecretRef,
    ServiceName,
)


class Amounts(Camel, frozen=True, kw_only=True, rename="camel"):
    """Processor and memory."""

    cpu: Annotated[Processor, Meta(description="Processor time, e.g. 100m.")] | None = None
    memory: Annotated[Memory, Meta(description="Memory, e.g. 256Mi.")] | None = None


class Resources(Camel, frozen=True, kw_only=True, rename="camel"):
    """What a service's pod asks for and may use at most."""

    requests: Annotated[Amounts, Meta(description="Set aside for the pod.")] = Amounts(
        cpu="50m", memory="160Mi"
    )
    limits: Annotated[Amounts, Meta(description="Never exceeded.")] = Amounts(memory="384Mi")


class Toleration(Camel, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A taint of nodes that pods bear, as in a pod's own spec."""

    key: Annotated[str, Meta(max_length=317, description="Of the taint; empty for any.")] = ""
    operator: Annotated[
        Literal["", "Equal", "Exists"], Meta(description="Whether the value has to be the same.")
    ] = "Equal"
    value: Annotated[str, Meta(max_length=63, description="Of the taint.")] = ""
    effect: Annotated[
        Literal["", "NoSchedule", "PreferNoSchedule", "NoExecute"],
        Meta(description="Of the taint; empty for any."),
    ] = ""
    toleration_seconds: (
        Annotated[int, Meta(ge=0, le=2**31 - 1, description="For how long NoExecute is borne.")]
        | None
    ) = None


class Defaults(Camel, frozen=True, kw_only=True, rename="camel"):
    """What services take when they say nothing."""

    replicas: Annotated[Replicas, Meta(description="Target of the scale subresource.")] = 2
    image: Annotated[Image, Meta(description="Image of every service.")] | None = None
    image_pull_policy: Annotated[
        Literal["Always", "IfNotPresent", "Never"], Meta(description="When images are pulled.")
    ] = "IfNotPresent"
    image_pull_secrets: Annotated[
        list[SecretRef], Meta(max_length=4, description="Secrets for the image registry.")
    ] = field(default_factory=list)
    resources: Annotated[Resources, Meta(description="Processor and memory.")] = Resources()
    node_selector: Annotated[
        dict[str, Annotated[str, Meta(max_length=63)]],
        Meta(max_length=16, description="Labels of the nodes that pods may run on."),
    ] = field(default_factory=dict)
    tolerations: Annotated[
        list[Toleration], Meta(max_length=16, description="Taints of nodes that pods bear.")
    ] = field(default_factory=list)


class Gateway(Camel, frozen=True, kw_only=True, rename="camel"):
    """How the world reaches the product."""

    host: Annotated[
        PublicHost,
        Meta(description="Public host, with the port where it is not the scheme's own."),
    ]
    scheme: Annotated[Literal["http", "https"], Meta(description="Public scheme.")] = "http"
    requests_per_second: Annotated[
        int, Meta(ge=1, le=100_000, description="Average allowed per client address.")
    ] = 100
    burst: Annotated[
        int, Meta(ge=1, le=100_000, description="Requests a client may make at once.")
    ] = 200
    identity_admin: Annotated[
        bool,
        Meta(description="Whether the world reaches Keycloak's administration and its own realm."),
    ] = False
    trusted_hops: Annotated[
        int,
        Meta(
            ge=0,
            le=10,
            description="Proxies in front of the gateway whose X-Forwarded-For it believes.",
        ),
    ] = 0


class ScalingMetric(Camel, frozen=True, kw_only=True, rename="camel"):
    """Something that pods are added for besides processor time."""

    name: Annotated[
        Literal["queueDepth", "sockets", "holdsPerSecond"],
        Meta(
            description="Messages that wait for the service (queueDepth), clients that are "
            "connected to it (sockets), purchases that get their tickets in a second "
            "(holdsPerSecond)."
        ),
    ]
    target: (
        Annotated[
            int,
            Meta(
                ge=1,
                le=1_000_000,
                description="How much of it there is to be per pod; by default 1000 messages, "
                "2000 clients or 50 purchases.",
            ),
        ]
        | None
    ) = None


class Autoscaling(Camel, frozen=True, kw_only=True, rename="camel"):
    """Replicas by load; excludes `replicas`."""

    min_replicas: Annotated[int, Meta(ge=1, le=100, description="Never fewer.")] = 2
    max_replicas: Annotated[int, Meta(ge=1, le=100, description="Never more.")]
    target_cpu_utilization_percentage: Annotated[
        int, Meta(ge=1, le=100, description="Average that replicas are added above.")
    ] = field(default=70, name="targetCPUUtilizationPercentage")
    metrics: Annotated[
        list[ScalingMetric],
        Meta(
            max_length=3,
            description="What counts besides the processor: whatever asks for most pods decides.",
        ),
    ] = field(default_factory=list)


class DisruptionBudget(Camel, frozen=True, kw_only=True, rename="camel"):
    """What voluntary disruptions must leave."""

    min_available: Annotated[
        int, Meta(ge=0, le=100, description="Pods that stay up; at most as many as there are.")
    ] = 1


# What a service may need besides broker, database and cache.
Need = Literal["host", "mail", "objectStore", "payments", "sockets", "uploads", "wallet"]


class ServiceSpec(Camel, frozen=True, kw_only=True, rename="camel"):
    """One service of the product."""

    name: Annotated[
        ServiceName, Meta(description="Name of the service, a DNS-1035 label, unique here.")
    ]
    port: Annotated[PortNumber, Meta(description="Port it listens on.")]
    needs: Annotated[
        list[Need],
        Meta(
            max_length=7,
            description="What it needs besides: the public host itself, whose pages it serves "
            "(host); the server that takes the realm's mail (mail); the "
            "object store's keys (objectStore); the payment provider's (payments); connections "
            "that stay open, each client on one pod (sockets); wider limits at the gateway, as "
            "pages load many pictures at once (uploads); what signs passes (wallet).",
        ),
    ] = field(default_factory=list)
    image: Annotated[Image, Meta(description="Image, where it is not the default.")] | None = None
    replicas: Annotated[Replicas, Meta(description="Fixed number of pods.")] | None = None
    autoscaling: Annotated[Autoscaling, Meta(description="Number of pods by load.")] | None = None
    pod_disruption_budget: (
        Annotated[
            DisruptionBudget,
            Meta(description="Limits voluntary disruptions; by default one of several pods stays."),
        ]
        | None
    ) = None
    resources: (
        Annotated[Resources, Meta(description="Processor and memory, if not the default.")] | None
    ) = None
