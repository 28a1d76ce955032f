"""The test that docs/guides/testing.md shows."""
import rustqueue.testing
from guides import cancel_reminder, schedule_reminder


def test_a_reminder_is_cancelled() -> None:
    with rustqueue.testing.broker(topics_file="topics.toml") as queue:
        message_id = schedule_reminder(queue, 7)
        assert queue.status("emails", message_id)["sender"] == "deferred"
        assert cancel_reminder(queue, message_id) == "cancelled"
