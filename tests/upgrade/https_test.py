"""The upgrade from 0.15.0, which has no HTTPS at the proxy and no TLS on a Broker's HTTP port."""
import contextlib, itertools, threading
from concurrent.futures import ThreadPoolExecutor

from tests.https.secured import Secured
from tests.pull.patient import PatientWorkers
from tests.support.waiting import until


def upgrade(broker, programs):
    broker.stop()
    broker.argv[0] = programs / "rustqueued"
    broker.start().wait_healthy()
    until("it gets publishes again", lambda: broker.metric("rustqueue_publish_messages_total") > 10)


def test_an_old_broker_gets_no_https_request_and_the_error_says_why(versions, workspace):
    cluster = Secured(workspace, programs=versions.old)
    assert b"older than 0.16.0" in cluster.https.post("/pub?topic=orders", b"secret", want=503)[1]
    cluster.plain.post("/pub?topic=orders", b"public")
    assert cluster.depths("orders", "billing") == [1]


def test_plain_clients_lose_nothing_while_the_brokers_are_upgraded(versions, workspace):
    """One producer and its workers stay on the old proxy, and the others already use the new one."""
    cluster = Secured(workspace, [{}, {}, {}], {"queue": {"message_timeout_ms": 3000}}, programs=versions.old)
    old_proxy, done = cluster.add_proxy(programs=versions.old), threading.Event()
    old_proxy.wait_for_brokers(3)
    old_proxy.token = cluster.token
    proxies = {"old": old_proxy, "new": cluster.plain}
    workers = [PatientWorkers(workspace, proxy, "billing", loops=3, lease_ms=3000) for proxy in proxies.values()]

    def publish(name):
        bodies = (f"{name}-{number} 0".encode() for number in itertools.takewhile(lambda _: not done.wait(0.02), range(20_000)))
        return [body for body in bodies if proxies[name].post("/pub?topic=orders", body)]
    with ThreadPoolExecutor(2) as pool, contextlib.ExitStack() as stack:
        stack.callback(done.set)
        producers = [pool.submit(publish, name) for name in proxies]
        for broker in cluster.brokers:
            upgrade(broker, versions.new)
    cluster.https.post("/pub?topic=orders", b"secret 0")
    published = {body for producer in producers for body in producer.result()} | {b"secret 0"}
    until("every job is finished", lambda: cluster.total("depth") == 0)
    assert {job.body for each in workers for job in each.started} == published
