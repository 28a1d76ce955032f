#!/usr/bin/env python3
"""The Console's page in Debian's Chromium, over a real Console with real Brokers (scripts/ui).

    run.py --programs build/dev/bin [--only looks,use,incidents] [--pictures FOLDER]        one line a check, a last line `N passed, N failed`
    run.py --programs build/dev/bin --only manage                                 changes by people, which need k8s/cluster/build kubernetes; skipped without
"""
import argparse, pathlib, shutil, sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))
from playwright.sync_api import Error, sync_playwright
import incidents, looks, manage, managed, use
from page import BROWSER, launch
from world import World, check

PARTS = {"looks": (World, looks.CASES), "use": (World, use.CASES), "incidents": (incidents.World, incidents.CASES), "manage": (managed.World, manage.CASES)}


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--programs", required=True)
    parser.add_argument("--only", default="looks,use,incidents")
    parser.add_argument("--pictures", help="where each page that was looked at is kept as a picture")
    args = parser.parse_args()
    wanted = [(make, case) for part in args.only.split(",") for make, cases in [PARTS[part]] for case in cases]
    why = managed.missing()
    cases = [(make, case) for make, case in wanted if why is None or make is not managed.World]
    skipped = len(wanted) - len(cases)
    if skipped:
        print("skipped: " + why, flush=True)
    passed, unstaged = run(cases, args) if cases else (0, 0)
    failed, skipped = len(cases) - passed - unstaged, skipped + unstaged
    print("%d passed, %d failed%s" % (passed, failed, ", %d skipped" % skipped if skipped else ""))
    return failed > 0


def run(cases, args):
    """How many passed, and how many this machine cannot stage."""
    if shutil.which(BROWSER) is None:
        sys.exit("Error: no " + BROWSER)
    passed, unstaged, worlds = 0, 0, {}
    try:
        with sync_playwright() as playwright:
            browser = launch(playwright)
            for make, case in cases:
                name = case.__doc__.strip()
                if make not in worlds:
                    worlds[make] = make(args.programs)
                try:
                    case(browser, worlds[make], args.pictures)
                    passed += 1
                    print("ok   " + name, flush=True)
                except incidents.oncall.Skipped as why:
                    unstaged += 1
                    print("skipped: %s: %s" % (name, why), flush=True)
                except (AssertionError, Error, OSError, check.Mismatch) as e:
                    print("FAIL %s: %s" % (name, " ".join(str(e).split())[:1500]), flush=True)
            browser.close()
    finally:
        for world in worlds.values():
            world.end()
    return passed, unstaged


if __name__ == "__main__":
    sys.exit(main())
