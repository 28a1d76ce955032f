"""Publish and handle RustQueue jobs.

>>> queue = rustqueue.Client("http://127.0.0.1:4151")
>>> queue.publish_json("emails", {"to": "ada@example.com"})
>>> queue.worker("emails", "sender", lambda job: print(job.json())).run()
"""

from ._client import CancelResult, Client
from ._errors import Error, PartialPublish, Permanent, RetryAfter
from ._job import Job
from ._worker import Worker

__all__ = ["CancelResult", "Client", "Error", "Job", "PartialPublish", "Permanent", "RetryAfter", "Worker"]
