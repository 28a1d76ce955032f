# Gives the archives of k8s/images/build, made by that script in a Debian 12:
#   docker buildx build -f k8s/images/Dockerfile --output build/images .
FROM debian:bookworm-slim AS build
ARG TAG=
ARG NSQD=
WORKDIR /src
COPY . .
RUN k8s/images/build --here --into /out ${TAG:+--tag "$TAG"} ${NSQD:+--nsqd}

FROM scratch
COPY --from=build /out/ /
