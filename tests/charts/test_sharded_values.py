"""The chart's values for a sharded MongoDB cluster, starting from the example in its guide."""

import pytest

from charts.test_production import PRODUCTION, examples
from charts.test_traffic import OUTSIDE, Policies, all_pods
from cluster import helm
from cluster.helm import Object
from eventonight_operator import spec
from eventonight_operator.engine.environment import variables_for

pytestmark = pytest.mark.charts

(SHARDED,) = examples("guides/sharded-mongodb.md")
REPOSITORY = {"passwordSecret": "password", "volumeClaim": "backups"}


def test_services_use_the_routers_and_databases_have_their_shards() -> None:
    objects = helm.render(**SHARDED)
    declared = spec.decode(helm.get(objects, "EvenToNight", "etn")).spec
    (cluster,) = declared.mongodb.replica_sets
    shards = {database.user: database.shard for database in cluster.databases}
    assert shards == SHARDED["mongodb"]["external"]["shards"]
    variables = variables_for(declared, "ticketing", address=str, namespace="etn")
    (url,) = (variable.value for variable in variables if variable.name == "MONGO_URL")
    assert ",".join(cluster.hosts) in url
    assert "replicaSet" not in url
    pods = {pod.name: pod for pod in all_pods(objects)}
    assert Policies(objects).allow(pods["ticketing"], pods[OUTSIDE], 27017)


@pytest.mark.parametrize(
    ("values", "message"),
    [
        ({"backup": {"enabled": True, "repository": REPOSITORY}}, "built-in backup does not"),
        ({"restore": {"enabled": True, "repository": REPOSITORY}}, "built-in restore does not"),
        ({"mongodb__external__sharded": False}, "set mongodb.external.sharded"),
        ({"mongodb__external__shards__media": "a"}, "shards.media: no such service"),
        ({"mongodb__external__shards__chat": ""}, "chat"),
        ({"mongodb__enabled": True}, "while mongodb.enabled is true"),
    ],
)
def test_invalid_sharded_values_are_rejected(values: Object, message: str) -> None:
    assert message in helm.run_template(**SHARDED, **values).stderr


def test_production_check_asks_for_other_backup_tools() -> None:
    values = PRODUCTION | {"backup__enabled": False, "mongodb": SHARDED["mongodb"]}
    values["secrets__mongodbAdmin"] = "external-mongodb"
    assert "with other tools" in helm.run_template(**values).stderr
    assert helm.text(**values, production__allow=["noBackup"])
