"""Publish and handle RustQueue jobs.

>>> queue = rustqueue.Client("http://127.0.0.1:4151")
>>> queue.publish_json("emails", {"to": "ada@example.com"})
>>> queue.worker("emails", "sender", lambda job: print(job.json())).run()
"""

from ._client import AsyncClient, Client
from ._errors import Error, PartialPublish, Permanent, RetryAfter, Snooze
from ._failed import FailedJob, FailedPage, JobDetails
from ._job import Job, JobId, Message, TypedJob
from ._requests import CancelResult, JobState
from ._topic import AsyncTopic, Topic
from ._worker import AsyncWorker, Worker

__all__ = [
    "AsyncClient",
    "AsyncTopic",
    "AsyncWorker",
    "CancelResult",
    "Client",
    "Error",
    "FailedJob",
    "FailedPage",
    "Job",
    "JobDetails",
    "JobId",
    "JobState",
    "Message",
    "PartialPublish",
    "Permanent",
    "RetryAfter",
    "Snooze",
    "Topic",
    "TypedJob",
    "Worker",
]
