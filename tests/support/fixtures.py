"""The fixtures that every test can ask for."""
import argparse
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.broker import Broker
from tests.support.client import Nsq
from tests.support.cluster import Cluster
from tests.support.workspace import Workspace


@pytest.fixture(scope="session")
def options(pytestconfig: pytest.Config) -> argparse.Namespace:
    return pytestconfig.option


def kept_on_failure(request: pytest.FixtureRequest) -> Iterator[Workspace]:
    failures = request.session.testsfailed
    with Workspace(request.config.option.programs) as space:
        yield space
        space.keep = request.config.option.keep or request.session.testsfailed > failures


@pytest.fixture
def workspace(request: pytest.FixtureRequest) -> Iterator[Workspace]:
    """A folder and processes that end with the case."""
    yield from kept_on_failure(request)


@pytest.fixture(scope="module")
def shared(request: pytest.FixtureRequest) -> Iterator[Workspace]:
    """The workspace of fixtures that all cases of a file share."""
    yield from kept_on_failure(request)


def settings(request: pytest.FixtureRequest) -> pytest.Mark:
    mark: pytest.Mark = request.node.get_closest_marker("broker", pytest.mark.broker.mark)
    return mark


@pytest.fixture
def broker(request: pytest.FixtureRequest, workspace: Workspace) -> Broker:
    """A Broker on an empty directory."""
    mark = settings(request)
    return workspace.broker(*mark.args, **mark.kwargs).wait_ready()


@pytest.fixture
def client(workspace: Workspace, broker: Broker) -> Nsq:
    """An NSQ connection to `broker`."""
    return workspace.enter_context(broker.connect())


@pytest.fixture
def cluster(request: pytest.FixtureRequest, workspace: Workspace) -> Cluster:
    """Three Brokers, discovery and the proxy."""
    mark = settings(request)
    return Cluster(workspace, *mark.args, **mark.kwargs).complete()


@pytest.fixture(scope="module")
def selected(request: pytest.FixtureRequest) -> list[dict[str, Any]]:
    """The parameters of this file's selected cases, for a fixture that runs them all at once."""
    return [item.callspec.params for item in request.session.items if item.path == request.path and hasattr(item, "callspec")]
