import functools

import pytest

from tests.clients.drivers import LANGUAGES
from tests.clients.rig import Rig


@pytest.fixture(params=LANGUAGES)
def language(request):
    return request.param


@pytest.fixture
def start(workspace, language):
    """Makes a Rig for the case's language."""
    return functools.partial(Rig, workspace, language)
