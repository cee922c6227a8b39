# Muster's images. Each is a target of this file, and holds static programs and nothing else:
#
#   docker build --file Containerfile --target agent .     # or operator, or backup
#
# `make images` builds all three. Where the host can compile the programs, it passes them as the context, with PROGRAMS=prebuilt.

# rust-toolchain.toml decides the compiler. An image with that version saves its download.
ARG RUST_IMAGE=docker.io/library/rust:1.100.1-bookworm
ARG GO_IMAGE=docker.io/library/golang:1.27-bookworm
ARG PROGRAMS
# The images whose programs are compiled.
ARG PARTS="agent operator backup"

# The compilers run on the builder's own architecture, and cross-compile for another one.
FROM --platform=$BUILDPLATFORM $RUST_IMAGE AS rust-programs
ARG TARGETARCH
RUN set -e; \
    case "$(dpkg --print-architecture)-$TARGETARCH" in \
    amd64-arm64) cross="gcc-aarch64-linux-gnu libc6-dev-arm64-cross" ;; \
    arm64-amd64) cross="gcc-x86-64-linux-gnu libc6-dev-amd64-cross" ;; \
    esac; \
    apt-get update; \
    apt-get install --yes --no-install-recommends protobuf-compiler libprotobuf-dev $cross
COPY . /muster
ARG PARTS
ARG PROFILE=release
ARG CARGO_PROFILE_RELEASE_LTO=fat
# The cache is for the dependencies. Cargo compares the times of files, which say nothing about a copy of our own sources.
RUN --mount=type=cache,id=muster-rust,target=/cache,sharing=locked \
    find /muster -name '*.rs' -exec touch {} + && \
    CARGO_TARGET_DIR=/cache/target PLATFORM=linux/$TARGETARCH /muster/images/compile.sh rust /programs $PARTS

FROM scratch AS compiled
COPY --from=rust-programs /programs /

FROM scratch AS prebuilt
COPY . /

# The default stands here, because buildah 1.28 ignores that of an ARG when it skips unused stages.
FROM ${PROGRAMS:-compiled} AS programs

# Only the scenarios need Go, for their kubectl.
FROM --platform=$BUILDPLATFORM $GO_IMAGE AS compiled-kubectl
COPY . /muster
ARG TARGETARCH
RUN --mount=type=cache,id=muster-go,target=/cache \
    GOCACHE=/cache/build GOMODCACHE=/cache/modules PLATFORM=linux/$TARGETARCH /muster/images/compile.sh go / e2e

FROM ${PROGRAMS:-compiled-kubectl} AS kubectl

# The scenarios of `make e2e CONTEXT=NAME`. This image is no part of a release.
FROM scratch AS e2e
COPY --from=programs /muster-e2e /bin/
COPY --from=kubectl /kubectl /bin/
ENV PATH=/bin HOME=/tmp
USER 65532:65532
ENTRYPOINT ["/bin/muster-e2e"]

# The agent, and the launcher that the agent copies into etcd's container: two static binaries. The launcher runs inside
# etcd's own image, which has neither a C library nor a shell.
FROM scratch AS agent
LABEL org.opencontainers.image.title="Muster agent" \
      org.opencontainers.image.description="Joins an etcd pod to its cluster, and takes it out again" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY --from=programs /muster-agent /muster-launcher /
# A join needs more heap than the months after it. Large blocks go back to the kernel when they are freed, and small ones are not
# kept for threads.
ENV GLIBC_TUNABLES=glibc.malloc.mmap_threshold=16384:glibc.malloc.top_pad=0:glibc.malloc.tcache_count=0
USER 65532:65532
ENTRYPOINT ["/muster-agent"]

# The program that saves and restores snapshots: one static binary. The CAs that sign the certificates of public stores are
# compiled in.
FROM scratch AS backup
LABEL org.opencontainers.image.title="Muster backup" \
      org.opencontainers.image.description="Streams an etcd snapshot into an object store, and back" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY --from=programs /muster-backup /
USER 65532:65532
ENTRYPOINT ["/muster-backup"]

# The operator: one static binary.
FROM scratch AS operator
LABEL org.opencontainers.image.title="Muster operator" \
      org.opencontainers.image.description="Turns each EtcdCluster into a StatefulSet, and sizes it" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY --from=programs /muster-operator /
USER 65532:65532
ENTRYPOINT ["/muster-operator"]
