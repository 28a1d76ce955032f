"""Continues an OpenTelemetry trace from a publish to its handler. It publishes one job, and prints the spans."""
import rustqueue
from opentelemetry import propagate, trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import ConsoleSpanExporter, SimpleSpanProcessor

tracer = trace.get_tracer("shop")


def publish(queue: rustqueue.Client, topic: str, value: object) -> str:
    with tracer.start_as_current_span(f"send {topic}", kind=trace.SpanKind.PRODUCER):
        headers: dict[str, str] = {}
        propagate.inject(headers)
        return queue.publish_json(topic, value, traceparent=headers.get("traceparent"))


def handle(job: rustqueue.Job) -> None:
    parent = propagate.extract({"traceparent": job.traceparent or ""})
    with tracer.start_as_current_span(f"process {job.topic}", parent, trace.SpanKind.CONSUMER):
        print("sending to", job.json()["to"], flush=True)


if __name__ == "__main__":
    provider = TracerProvider()
    provider.add_span_processor(SimpleSpanProcessor(ConsoleSpanExporter()))
    trace.set_tracer_provider(provider)
    queue = rustqueue.Client()
    publish(queue, "emails", {"to": "ada@example.com"})
    queue.worker("emails", "sender", handle).run()
