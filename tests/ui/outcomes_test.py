"""A retry or a discard hits the jobs that were chosen, and the page reports what happened, whatever fails in between."""
import contextlib, json, signal

from tests.support.waiting import until
from tests.ui.failed import ADDRESS, World, confirm, fail_all, panel_of, shown_ids, unlock
from tests.ui.page import opened


@contextlib.contextmanager
def frozen(broker):
    broker.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        broker.process.send_signal(signal.SIGCONT)


def test_old_rows_cannot_be_chosen_during_a_slow_search(browser, workspace):
    world = World(workspace)
    jobs = fail_all(world)
    with opened(browser, world.url, ADDRESS, quiet=False) as page:
        panel = panel_of(page)
        unlock(page)
        panel.locator("samp").first.wait_for()
        with frozen(world.brokers[2]):
            panel.get_by_role("searchbox").fill(jobs[1])
            page.keyboard.press("Enter")
            # One look at the page, because the result may arrive at any moment.
            assert set(panel.locator("tbody input:enabled").evaluate_all("boxes => boxes.map(box => box.closest('tr').querySelector('kbd').textContent)")) <= {jobs[1]}
            panel.locator("tbody input:enabled").first.check()
            panel.get_by_role("button", name="Discard selected").click()
            assert page.get_by_role("dialog").locator("kbd").inner_text().strip() == jobs[1]
            confirm(page, "Discard 1 job")
            panel.get_by_text("Discarded 1 job.").wait_for()
    until("only that job is gone", lambda: [job["original_id"] for job in world.listed()["jobs"]] == [jobs[0], *jobs[2:]])
    assert [json.loads(line)["fields"]["job_ids"] for line in world.logged("admin_change")] == [jobs[1]] * 2


def test_a_broker_that_freezes_leaves_the_outcome_in_doubt(browser, workspace):
    world = World(workspace)
    fail_all(world)
    with opened(browser, world.url, ADDRESS, quiet=False) as page:
        panel = panel_of(page)
        unlock(page)
        panel.get_by_role("button", name="Retry all").click()
        page.get_by_role("button", name="Retry 6 jobs").wait_for()
        with frozen(world.brokers[2]):
            confirm(page, "Retry 6 jobs")
            panel.get_by_text("Retrying: 4 of 6").wait_for()
            world.brokers[2].kill()  # Otherwise the Console waits for a minute, with the same result.
            panel.get_by_text("It may have handled the rest, or may still do so.").wait_for()
            assert "Retried at least 4 jobs." in panel.inner_text() and "stay in its list" not in panel.inner_text()


def test_confirming_again_after_a_lost_response_shows_the_result(browser, workspace):
    world = World(workspace)
    jobs = fail_all(world)

    def lose(route):
        route.fetch()
        route.abort()
    with opened(browser, world.url, ADDRESS, quiet=False) as page:
        panel = panel_of(page)
        unlock(page)
        for job in jobs[:2]:
            panel.get_by_label("Select job " + job).check()
        panel.get_by_role("button", name="Discard selected").click()
        page.route("**/dead-letters/apply", lose, times=1)
        page.get_by_role("button", name="Discard 2 jobs").click()
        page.get_by_text("It is safe to confirm again.").wait_for()
        page.get_by_role("button", name="Discard 2 jobs").click()
        panel.get_by_text("Discarded 2 jobs.").wait_for()
        until("the others stay", lambda: shown_ids(panel) == jobs[2:])
    assert len(world.logged("admin_change")) == 2  # its start and its end


def test_discard_all_spares_a_job_that_fails_before_the_unlock(browser, workspace):
    world = World(workspace)
    jobs = fail_all(world)
    with opened(browser, world.url, ADDRESS) as page:
        panel = panel_of(page)
        until("all are listed", lambda: shown_ids(panel) == jobs)
        panel.get_by_role("button", name="Discard all").click()
        page.get_by_label("Type shop to unlock").wait_for()
        late = world.fail(0, b"while the dialog is open")
        page.keyboard.type("shop\n")
        page.get_by_label("Type emails/sender to confirm").fill("emails/sender")
        confirm(page, "Discard 6 jobs")
        until("only that one is left", lambda: shown_ids(panel) == [late])


def test_the_list_follows_a_colleague(browser, workspace):
    world = World(workspace)
    jobs = fail_all(world)
    with opened(browser, world.url, ADDRESS) as ann, opened(browser, world.url, ADDRESS) as bob:
        for page in (ann, bob):
            unlock(page)
            panel_of(page).get_by_label("Select job " + jobs[0]).check()
        panel_of(ann).get_by_label("Select job " + jobs[1]).check()
        panel_of(bob).get_by_role("button", name="Discard selected").click()
        confirm(bob, "Discard 1 job")
        until("Ann's list loses the job that she has ticked", lambda: shown_ids(panel_of(ann)) == jobs[1:])
        panel_of(ann).get_by_role("button", name="Retry selected").click()
        confirm(ann, "Retry 1 job")
        until("Bob's list follows too", lambda: shown_ids(panel_of(bob)) == jobs[2:])
    assert world.work() == [0, 1, 0]
