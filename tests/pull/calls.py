"""The requests of a worker, to a Broker or a proxy, without any retry."""
import base64, json, urllib.parse
from typing import NamedTuple

from tests.support.web import exchange

ROUTES = ("finish", "requeue", "reject", "extend")


class Job(NamedTuple):
    id: str
    receipt: str
    attempts: int
    body: bytes
    form: str  # "body" or "body_base64" in a batch, or else "raw"
    key: str = ""
    traceparent: str = ""


class Refused(OSError):
    def __init__(self, status, body):
        super().__init__(f"{status} {body[:300]!r}")
        self.status = status


def post(server, route, body=b"", **query):
    """Returns the status, the body and the headers."""
    query = urllib.parse.urlencode({"topic": "orders", "channel": "billing", **query}, safe=",")
    headers = {"Authorization": "Bearer " + server.token} if server.token else {}
    return exchange(server.address, "POST", f"/v1/{route}?{query}", body, headers, context=server.https_context)


def job_of(entry):
    form = "body" if "body" in entry else "body_base64"
    body = entry[form].encode() if form == "body" else base64.b64decode(entry[form], validate=True)
    return Job(entry["id"], entry["receipt"], entry["attempts"], body, form, entry.get("key", ""), entry.get("traceparent", ""))


def receive(server, **query):
    """Returns the jobs of one receive, in whichever form they came."""
    status, body, headers = post(server, "receive", **{"wait": 20_000, **query})
    if status == 204:
        return []
    if status != 200:
        raise Refused(status, body)
    if headers.get_content_type() == "application/json":
        return [job_of(entry) for entry in json.loads(body)["messages"]]
    key = urllib.parse.unquote(headers.get("X-RustQueue-Key", ""))
    return [Job(headers["X-RustQueue-Message-Id"], headers["X-RustQueue-Receipt"], int(headers["X-RustQueue-Attempts"]),
                body, "raw", key, headers.get("X-RustQueue-Traceparent", ""))]


def receive_many(server, count, **query):
    jobs = []
    while len(jobs) < count:
        batch = receive(server, max=min(100, count - len(jobs)), **query)
        assert batch, f"only {len(jobs)} of {count} jobs have arrived"
        jobs += batch
    return jobs


def receipts_of(jobs):
    return ",".join(job.receipt for job in jobs)


def report(server, route, jobs, **query):
    """Sends the receipts in lists of 100, and returns the status of each."""
    statuses = []
    for first in range(0, len(jobs), 100):
        status, body, _ = post(server, route, receipts=receipts_of(jobs[first:first + 100]), **query)
        if status != 200:
            raise Refused(status, body)
        statuses += [result["status"] for result in json.loads(body)["results"]]
    assert len(statuses) == len(jobs)
    return statuses


def report_one(server, route, job, **query):
    return post(server, route, receipt=job.receipt, **query)[0]
