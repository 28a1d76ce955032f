# Chooses where the compiler and the libraries come from, as RQ_TOOLCHAIN. Sourced by lib.sh.
#   apt      the libraries of Debian 12, Ubuntu 24.04 or anything newer, with the compilers of languages.sh
#   conda    the environment of packaging/conda.txt, which needs no root
#   system   whatever the user has installed
# shellcheck shell=bash

# In a user's shell these are often functions, which export the place of their program.
conda_program() {
  local name
  for name in micromamba mamba "${MAMBA_EXE:-}" conda "${CONDA_EXE:-}"; do type -P "$name" && return; done
}

# Every derivative numbers its releases differently, but the C library tells the age of all. Debian 12 has 2.36.
apt_is_recent() {
  command -v apt-get >/dev/null && dpkg --compare-versions "$(getconf GNU_LIBC_VERSION | cut -d' ' -f2)" ge 2.36 2>/dev/null
}

best_toolchain() {
  # shellcheck disable=SC2046
  if conda_program >/dev/null && [ -z "$(missing_packages libboost1.74-dev)" ]; then
    echo conda  # apt would have to remove that Boost.
  elif apt_is_recent && { [ "$(id -u)" = 0 ] || [ -z "$(missing_packages $(packages_of test))" ] || may_be_root; }; then
    echo apt
  elif conda_program >/dev/null; then
    echo conda
  else
    echo system
  fi
}

# Once a clone has used conda, it keeps to that until RQ_TOOLCHAIN says otherwise.
[ -n "${RQ_TOOLCHAIN:-}" ] || if [ -L build/conda ]; then RQ_TOOLCHAIN=conda; else RQ_TOOLCHAIN=$(best_toolchain); fi
export RQ_TOOLCHAIN
case $RQ_TOOLCHAIN in
  apt | system) ;;
  conda)
    CONDA_ENVIRONMENT=${XDG_CACHE_HOME:-$HOME/.cache}/rustqueue/conda-$(sha256sum <packaging/conda.txt | cut -c-12)
    [[ :$PATH: == *:"$CONDA_ENVIRONMENT"/bin:* ]] || PATH=$CONDA_ENVIRONMENT/bin:$PATH
    export CMAKE_PREFIX_PATH=$CONDA_ENVIRONMENT
    ;;
  *) die "RQ_TOOLCHAIN must be apt, conda or system, not \"$RQ_TOOLCHAIN\"" ;;
esac

create_conda_environment() (
  local glibc
  mkdir -p build "${CONDA_ENVIRONMENT%/*}"
  exec 8>"$CONDA_ENVIRONMENT.lock"
  flock 8
  if [ ! -e "$CONDA_ENVIRONMENT/complete" ]; then
    conda_program >/dev/null || die "RQ_TOOLCHAIN=conda needs micromamba, mamba or conda on PATH"
    glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) || glibc='another C library'
    [[ $glibc =~ ^glibc\ 2\.([0-9]+) && ${BASH_REMATCH[1]} -ge 28 ]] ||
      die "the conda toolchain needs glibc 2.28 or newer, and this machine has $glibc. Use a container: \`docker compose up -d\` starts a Broker."
    say "installing from conda-forge into $CONDA_ENVIRONMENT (2 GB): $(sed '/^#/d' packaging/conda.txt | paste -sd' ')"
    CONDA_OVERRIDE_GLIBC=2.28 conda_create "$CONDA_ENVIRONMENT" --file packaging/conda.txt
    touch "$CONDA_ENVIRONMENT/complete"
  fi
  [ "$(readlink build/conda)" = "$CONDA_ENVIRONMENT" ] || ln -sfn "$CONDA_ENVIRONMENT" build/conda
)

# without_toolchain CAUSE: ends the script, for a machine on which it can install nothing.
without_toolchain() {
  die "$1, and nothing can be installed here: that needs root on Debian 12, Ubuntu 24.04 or newer, or conda. Choose one way:
  1. Put micromamba, mamba or conda on PATH, and run this again. That needs no root.
  2. Use a container: \`docker compose up -d\` starts a Broker, and \`make test CONTAINER=1\` runs the tests.
  3. Install g++ 16, CMake 4.4, Ninja, Python 3.15 and the development files of these libraries, or newer ones, and run this again:
$(sed -n 's/^ *rq_require(\([^ )]*\)\( [0-9.]*\).*/       \1\2/p' cmake/libraries.cmake)
     Only the tests need Python, GTest and rapidcheck."
}
