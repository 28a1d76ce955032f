# The toolchain of the Makefile and the release gate on a host that is not Linux, or with CONTAINER=1. scripts/container builds and runs it.
FROM mambaorg/micromamba:2 AS micromamba

FROM debian:bookworm-slim
# scripts/setup gets GCC, CMake and the other languages from conda-forge, because Debian's are too old.
COPY --from=micromamba /bin/micromamba /usr/local/bin/
ENV RQ_LANGUAGES=/opt/languages
ENV PATH=$RQ_LANGUAGES/bin:$PATH
WORKDIR /src
COPY scripts scripts
ARG SETUP="test lint llvm go"
# hadolint ignore=SC2086
RUN scripts/setup $SETUP && rm -rf /var/lib/apt/lists/* scripts build \
    && install -d -m 1777 build build/home && git config --system safe.directory /src
ENV HOME=/src/build/home
