"""Loads the harness into pytest."""


pytest_plugins = ["tests.support." + name for name in ("options", "fixtures", "steps", "workers", "summary")]
