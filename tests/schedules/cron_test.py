"""Random schedules mean the same to a real Broker as to croniter, an independent cron library."""
import datetime, random

from croniter import CroniterBadDateError, croniter

from tests.schedules.clocked import Clocked, body_of

MONTHS, WEEKDAYS = "jan feb mar apr may jun jul aug sep oct nov dec".split(), "sun mon tue wed thu fri sat".split()
FIELDS = [(0, 59, []), (0, 23, []), (1, 31, []), (1, 12, MONTHS), (0, 6, WEEKDAYS)]
CHOSEN = ["@hourly", "@daily", "@midnight", "@weekly", "@monthly", "@yearly", "@annually", "* * * * *", "0 0 29 2 *", "0 0 31 * *",
          "0 0 * * 7", "0 0 * * 5-7", "0 0 * * FRI-SUN", "0 0 13 * 5", "0 0 */2 * mon", "59 23 31 12 *"]
# The end of a year, a leap day, an ordinary afternoon, and both sides of 2100, which has no leap day.
TIMES = [int(datetime.datetime.fromisoformat(text + "Z").timestamp()) for text in (
    "2027-12-31T23:59", "2028-02-29T00:00", "2028-02-29T00:07", "2031-07-16T14:33", "2096-03-01T00:00", "2100-02-28T23:59")]


def draw_field(draws, first, last, names):
    def word(value):
        return draws.choice([str.lower, str.upper])(names[value - first]) if names and draws.random() < 0.4 else str(value)

    def item():
        low, high = sorted(draws.sample(range(first, last + 1), 2))
        step = draws.randint(2, last - first)
        return draws.choice([word(low), word(high), f"{word(low)}-{word(high)}", f"{word(low)}-{word(high)}/{step}", f"*/{step}",
                             f"{low}/{step}"])
    return "*" if draws.random() < 0.35 else ",".join(item() for _ in range(draws.choice([1, 1, 2, 3])))


def is_comparable(schedule):
    """croniter takes a field that lists every day for `*`, unlike POSIX. The Broker refuses a schedule that never fires."""
    fields, expanded = schedule.split(), croniter.expand(schedule)[0]
    try:
        croniter(schedule, TIMES[0]).get_next()
    except CroniterBadDateError:
        return False
    return all(fields[index] == "*" or expanded[index] != ["*"] for index in (2, 4))


def test_next_and_latest_ticks_are_those_of_croniter(workspace, options):
    draws = random.Random(options.seed)
    drawn = (" ".join(draw_field(draws, *field) for field in FIELDS) for _ in range(options.rounds or 200))
    schedules = {f"t{number}": schedule for number, schedule in enumerate([*CHOSEN, *filter(is_comparable, drawn)])}
    clocked = Clocked(workspace, schedules, TIMES[0])
    latest = {name: set() for name in schedules}
    for minute in TIMES:
        clocked.broker.kill()
        clocked.start(at=minute + 1 if minute > TIMES[0] else None)
        for name, tick in clocked.next_ticks().items():
            assert body_of(tick) == body_of(croniter(schedules[name], minute + 1).get_next()), (schedules[name], body_of(minute))
            latest[name].add(croniter(schedules[name], minute + 1).get_prev())
    for name, schedule in schedules.items():
        assert clocked.stored_ticks(name) == [body_of(tick) for tick in sorted(latest[name]) if tick > TIMES[0]], schedule
