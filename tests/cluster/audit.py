"""What a Broker has really stored."""


def stored(broker, topic):
    """The body of every message of a Topic that had no Channel."""
    if broker.nsq_stats(topic) is None:
        return []
    with broker.connect() as client:
        client.subscribe(topic, "audit", 500)
        return [body.decode() for body in client.take(broker.nsq_stats(topic)["message_count"])]
