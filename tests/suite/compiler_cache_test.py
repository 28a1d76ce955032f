"""The compiler's cache with the settings of scripts/lib.sh."""
import os
import shutil
import subprocess

import pytest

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


@pytest.fixture
def project(tmp_path):
    """A repository with our scripts, whose only program has an unused variable."""
    tree = tmp_path / "first"
    shutil.copytree(ROOT / "scripts", tree / "scripts")
    shutil.copy(ROOT / "CMakePresets.json", tree)
    shutil.copy(ROOT / "cmake/ccache.cmake", tree)
    (tree / "main.cc").write_text("int main() { int unused; }\n")
    (tree / "CMakeLists.txt").write_text("cmake_minimum_required(VERSION 4.4)\nproject(small CXX)\nadd_compile_options(-Wall)\n"
                                         "include(ccache.cmake)\nset(CMAKE_UNITY_BUILD OFF)\n"
                                         "set(CMAKE_RUNTIME_OUTPUT_DIRECTORY bin)\nadd_executable(small main.cc)\n")
    subprocess.run("git init -q && git add -A && git -c user.name=test -c user.email=test@example commit -qm first && git tag v1 && "
                   "git clone -q . ../second", shell=True, cwd=tree, check=True)

    def run(command, clone="first", werror="OFF"):
        caches = {"CCACHE_DIR": str(tmp_path / "ccache"), "XDG_CACHE_HOME": str(tmp_path / "cache")}
        return subprocess.run(["bash", "-c", ". scripts/lib.sh; " + command], cwd=tmp_path / clone, text=True, capture_output=True,
                              env={**os.environ, **caches, "RQ_WERROR": werror, "PROGRESS_FD": "2"})
    return run


def test_a_warning_fails_every_strict_build_without_another_compilation(project):
    assert project("build dev; build dev; ccache --zero-stats").returncode == 0
    for clone in ("first", "first", "second"):
        done = project("build dev", clone, "ON")
        assert done.returncode == 1 and "unused variable" in done.stderr, done.stderr
    assert "direct_cache_hit\t3\n" in project("ccache --print-stats").stdout
    assert project("echo 'int main() {}' >main.cc; build dev", werror="ON").returncode == 0


def test_a_second_clone_finds_what_was_compiled_with_precompiled_headers_through_a_wrapper(project, tmp_path):
    wrapper = tmp_path / "c++"
    wrapper.write_text('#!/bin/sh\nexec g++ "$@"\n')
    wrapper.chmod(0o755)
    for clone in ("first", "second"):
        done = project("echo 'target_precompile_headers(small PRIVATE <cstdint>)' >>CMakeLists.txt; ccache --zero-stats; "
                       f"export CXX={wrapper}; build dev; ccache --print-stats", clone)
        assert done.returncode == 0, done.stderr
    assert "direct_cache_hit\t2\n" in done.stdout


def test_a_second_clone_does_not_build_a_release_again(project):
    first, second = (project("build_released v1 small; build/released/v1/small", clone) for clone in ("first", "second"))
    assert (first.returncode, second.returncode) == (0, 0), first.stderr + second.stderr
    assert "building" in first.stderr and "building" not in second.stderr
