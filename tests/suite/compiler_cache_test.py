"""The compiler's cache with the settings of scripts/lib.sh."""
import os
import subprocess

from tests.support import ROOT


def test_a_file_that_is_saved_during_its_compilation_is_compiled_again(tmp_path):
    (tmp_path / "unity.cc").write_text('#include "part.cc"\n')
    (tmp_path / "part.cc").write_text('const char* text = "before the edit";\n')
    (tmp_path / "edit").write_text('const char* text = "after the edit";\n')
    (tmp_path / "g++").write_text('#!/bin/sh\nc++ "$@" && if [ -e edit ]; then cat edit >part.cc && rm edit; fi\n')
    (tmp_path / "g++").chmod(0o755)
    script = '. scripts/lib.sh; cd "$0"; ccache ./g++ -MD -MF unity.d -c unity.cc -o unity.o'
    for expected in (b"before the edit", b"after the edit"):
        subprocess.run(["bash", "-c", script, tmp_path], cwd=ROOT, env={**os.environ, "CCACHE_DIR": str(tmp_path / "cache")}, check=True)
        assert expected in (tmp_path / "unity.o").read_bytes()
