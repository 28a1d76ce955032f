"""The cluster that the cases of one file share."""
import shutil

import pytest

from tests.support.broker import merge
from tests.support.cluster import Cluster


@pytest.fixture(scope="module")
def start_cluster(shared):
    def start(brokers, config=None, absent=0):
        """Discovery also knows the last `absent` Brokers, which have no data and do not run."""
        cluster = Cluster(shared, merge({"queue": {"bootstrap_retention_seconds": 600}}, config), brokers)
        for broker in cluster.brokers[brokers - absent:]:
            broker.kill()
            shutil.rmtree(broker.data)
        for _ in range(2):
            cluster.add_discovery().wait_healthy()
        cluster.add_proxy("--shutdown-grace-seconds", "1", "--tcp-max-connection-age-seconds", "5").wait_for_brokers(brokers - absent)
        return cluster
    return start
