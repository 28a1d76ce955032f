# The image for one machine: every program but the operator, and the Console's page.
#   docker build -t rustqueue:dev .
FROM mambaorg/micromamba:2 AS micromamba

FROM debian:bookworm-slim AS build
# scripts/setup gets GCC, CMake and the other languages from conda-forge, because Debian's are too old.
COPY --from=micromamba /bin/micromamba /usr/local/bin/
WORKDIR /src
# Each step gets only the files that it reads, so that an edit repeats as little as possible.
COPY scripts/lib.sh scripts/setup scripts/ui scripts/
COPY scripts/machine scripts/machine
RUN scripts/setup build node && rm -rf /var/lib/apt/lists/*
COPY services/rustqueue-console/ui services/rustqueue-console/ui
RUN scripts/ui build
COPY CMakeLists.txt CMakePresets.json version.txt ./
COPY cmake cmake
COPY bench bench
COPY core core
COPY io io
COPY services services
COPY tests/bench/*.cc tests/bench/
RUN bash -c '. scripts/lib.sh && build release rustqueued rustqueuectl rustqueue-{discovery,proxy,console,bench,ledger}'

FROM debian:bookworm-slim
# hadolint ignore=DL3008
RUN apt-get update && apt-get install -y --no-install-recommends \
      ca-certificates curl libboost-json1.81.0 libfmt9 libgcc-s1 libisal2 libre2-9 libsnappy1v5 libssl3 libstdc++6 \
      libyaml-cpp0.7 tzdata zlib1g \
    && rm -rf /var/lib/apt/lists/*
RUN mkdir /data && chown 65532:65532 /data && ln -s rustqueued /usr/local/bin/rustqueue-nsqd
COPY --from=build /src/build/release/bin/rustqueued /src/build/release/bin/rustqueue-discovery /src/build/release/bin/rustqueue-proxy \
     /src/build/release/bin/rustqueuectl /src/build/release/bin/rustqueue-bench \
     /src/build/release/bin/rustqueue-ledger /src/build/release/bin/rustqueue-console /usr/local/bin/
COPY --from=build /src/build/release/lib /usr/local/lib
COPY --from=build /src/build/ui /usr/share/rustqueue-console
COPY rustqueued.example.toml /etc/rustqueue/rustqueue.toml
USER 65532:65532
# The programs default to loopback, which no published port reaches.
ENV RUSTQUEUE_LISTEN_EVERYWHERE=true
# NSQ and HTTP, discovery, and the Console.
EXPOSE 4150 4151 4161 4180
ENTRYPOINT ["/usr/local/bin/rustqueued"]
CMD ["--config", "/etc/rustqueue/rustqueue.toml"]
