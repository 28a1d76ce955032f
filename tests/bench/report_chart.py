"""The chart of report.py: a row for each queue, and a panel of bars for each workload."""
import math
from xml.sax.saxutils import escape

from tests.bench.report_parts import PEERS
from tests.bench.report_results import Results, number

PANELS = {"one": "Publish, 1 producer", "many": "Publish, 64 producers", "consume": "Consume, 4 consumers"}
MARGIN, LEFT, TOP, PANEL, BAR, ROW = 20, 210, 92, 220, 140, 42
OURS, SYNCED, UNSYNCED, INK, FAINT = "#0b62c4", "#77828e", "#e3a443", "#1f2328", "#59636e"


def text(x: float, y: float, words: str, size: int = 13, colour: str = INK, bold: bool = False) -> str:
    weight = ' font-weight="bold"' if bold else ""
    return f'<text x="{x:.0f}" y="{y:.0f}" font-size="{size}" fill="{colour}"{weight}>{escape(words)}</text>'


def panel(results: Results, key: str, x: int) -> list[str]:
    rates = {name: results.value(f"peers-{name}", key) for name in PEERS}
    highest = max(filter(math.isfinite, rates.values()), default=1)
    shapes = [text(x, TOP - 10, PANELS[key], bold=True), f'<path d="M{x} {TOP}v{ROW * len(PEERS)}" stroke="#d1d9e0"/>']
    for row, (name, rate) in enumerate(rates.items()):
        y, length = TOP + row * ROW, BAR * rate / highest if math.isfinite(rate) else 0
        colour = OURS if name == "rustqueued" else SYNCED if name in results.run["fsync"] else UNSYNCED
        shapes += [f'<rect x="{x}" y="{y + 10}" width="{length:.1f}" height="22" fill="{colour}"/>',
                   text(x + length + 6, y + 26, number(rate), bold=name == "rustqueued")]
    return shapes


def chart(results: Results) -> str:
    width, height = LEFT + PANEL * len(PANELS) + MARGIN, TOP + ROW * len(PEERS) + MARGIN
    shapes = [f'<rect width="{width}" height="{height}" rx="6" fill="#fff"/>',  # A dark page would hide the text.
              text(MARGIN, 30, "Messages per second" + (" (short trial, not a measurement)" if results.run["short"] else ""), 17, bold=True),
              text(MARGIN, 50, "One node on a local disk, with messages of 1 KiB. Each panel has its own scale.", colour=FAINT)]
    for row, (name, title) in enumerate(PEERS.items()):
        promise = "fsyncs, then acknowledges" if name in results.run["fsync"] else "acknowledges without fsync"
        shapes += [text(MARGIN, TOP + row * ROW + 19, title, 14, bold=name == "rustqueued"), text(MARGIN, TOP + row * ROW + 34, promise, 12, FAINT)]
    for column, key in enumerate(PANELS):
        shapes += panel(results, key, LEFT + column * PANEL)
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
                      'font-family="Helvetica, Arial, sans-serif">', *shapes, "</svg>\n"])
