# Gives the archives of k8s/images/build, made by that script in a Debian 12:
#   docker buildx build -f k8s/images/Dockerfile --output build/images .
FROM mambaorg/micromamba:2 AS micromamba

FROM debian:bookworm-slim AS build
# scripts/setup gets GCC, CMake and the other languages from conda-forge, because Debian's are too old.
COPY --from=micromamba /bin/micromamba /usr/local/bin/
ARG TAG=
ARG NSQD=
WORKDIR /src
COPY . .
RUN k8s/images/build --here --into /out ${TAG:+--tag "$TAG"} ${NSQD:+--nsqd}

FROM scratch
COPY --from=build /out/ /
