"""Schedules in every time zone, against croniter for the fields and Python's zoneinfo for the clocks."""
import bisect, datetime, functools, os, subprocess, zoneinfo

import pytest
import tzdata
from croniter import croniter

from tests.schedules.clocked import ZONES, Clocked

FIRST, LAST = datetime.datetime(2027, 1, 1), datetime.datetime(2037, 1, 1)
MARGIN = datetime.timedelta(days=2)
# Clocks jump on weekends, apart from Egypt's and Israel's, and between 22:00 and 04:00.
SCHEDULES = ["30 2 * * *", "0,45 0,1,3,23 * 3,4,9,10,11 0,4-6", "15 * * 3,4,10,11 0"]
BUILT_IN = "2026b"


@functools.cache
def local_times(schedule):
    times = croniter(schedule, FIRST - MARGIN)
    return list(iter(lambda: moment if (moment := times.get_next(datetime.datetime)) < LAST + MARGIN else None, None))


def seconds(naive):
    return int(naive.replace(tzinfo=datetime.UTC).timestamp())


def bodies(schedule, zone):
    """The manual's rules: a skipped time fires at the jump, and a repeated one once, unless the schedule covers every hour."""
    ticks, every_hour = {}, schedule.split()[1] == "*"
    for local in local_times(schedule):
        first, second = local.replace(tzinfo=zone), local.replace(tzinfo=zone, fold=1)
        one, other = int(first.timestamp()), int(second.timestamp())
        if one <= other:
            ticks[one] = first
            if every_hour:
                ticks[other] = second
        elif not every_hour:
            jump = other + bisect.bisect(range(other, one), False, key=lambda at: datetime.datetime.fromtimestamp(at, zone) > first)
            after = datetime.datetime.fromtimestamp(jump, zone)
            ticks[jump] = after if after.date() == local.date() else after.astimezone(datetime.timezone(first.utcoffset()))
    return [moment.isoformat() for tick, moment in sorted(ticks.items()) if seconds(FIRST) < tick <= seconds(LAST)]


def test_ten_years_in_every_zone(options):
    names = ZONES.with_name("zones").read_text().split()
    lines = "".join(f"{schedule} {name}\n" for name in names for schedule in SCHEDULES)
    printed = iter(subprocess.run([options.programs / "schedule_ticks", str(seconds(FIRST)), str(seconds(LAST))], input=lines,
                                  env=os.environ | {"TZDIR": str(ZONES)}, capture_output=True, text=True,
                                  check=True).stdout.splitlines())
    expected = {}  # Many zones have had the same clocks since 2026, and so the same rule at the end of their files.
    assert len(names) > 590
    for name in names:
        with (ZONES / name).open("rb") as file:
            zone = zoneinfo.ZoneInfo.from_file(file)
        clocks = tuple(zone.utcoffset(FIRST + datetime.timedelta(days=day)) for day in range(0, 3660, 3))
        for schedule in SCHEDULES:
            key = schedule, clocks, (ZONES / name).read_bytes().splitlines()[-1]
            if key not in expected:
                expected[key] = bodies(schedule, zone)
            assert next(printed).split() == expected[key], (schedule, name)


def test_a_broker_reads_newer_zone_data_and_ticks_in_local_time(workspace):
    jump = seconds(datetime.datetime(2027, 3, 28, 1))
    clocked = Clocked(workspace, {"t": "30 2 * * * Europe/Berlin"}, jump - 100)
    assert f"time_zones_loaded version={tzdata.IANA_VERSION}" in clocked.broker.output() and tzdata.IANA_VERSION > BUILT_IN
    clocked.broker.kill()
    clocked.start(at=jump + 5)
    assert clocked.next_ticks() == {"t": jump + 23 * 3600 + 1800}
    assert clocked.stored_ticks("t") == ["2027-03-28T03:00:00+02:00"]


@pytest.mark.parametrize("content", [None, "", "# version 2099a\n", "# version 2099a\nZ Europe/Berlin 0 - UTC\n", "# version 2099a\nZ \0"])
def test_missing_or_damaged_zone_data_never_means_utc(options, workspace, content):
    if content is not None:
        workspace.file("tzdata.zi", content)
    start = seconds(FIRST)
    printed = subprocess.run([options.programs / "schedule_ticks", str(start), str(start + 86400)], input="30 2 * * * Europe/Berlin",
                             env=os.environ | {"TZDIR": str(workspace.folder)}, capture_output=True, text=True, check=True).stdout
    assert printed.split() == ["2027-01-01T02:30:00+01:00"]
