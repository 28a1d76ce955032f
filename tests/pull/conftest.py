import pytest

from tests.pull.jobs import Shop, worker_commands


@pytest.fixture(scope="module")
def commands():
    return worker_commands()


@pytest.fixture
def shop(workspace, commands):
    return Shop(workspace, commands)
