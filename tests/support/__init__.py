"""The harness for tests of real processes. README.md has a map of it."""
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
