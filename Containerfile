# A node that runs without root, capabilities or a network: see docs/how-to/deployment.md.
ARG BASE=debian:bookworm-slim

FROM ${BASE} AS build
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates python3-pip
COPY . /src
RUN tar -xzf "$(/src/lux9 task bundle /tmp)" -C /opt

FROM ${BASE}
# Hosted programs need the certificates for HTTPS, and lux9 exec and cpu need bubblewrap.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates bubblewrap tini && rm -rf /var/lib/apt/lists/*
COPY --from=build /opt/lux9 /opt/lux9
RUN ln -s /opt/lux9/lux9 /usr/local/bin/lux9 && useradd --uid 1000 --create-home lux9
USER 1000:1000
ENV HOME=/home/lux9
WORKDIR /home/lux9
VOLUME /home/lux9
# For the mesh.
EXPOSE 5641/tcp 5641/udp
# Process 1 must reap orphans, or each lux9 exec leaves a zombie. With -s, tini also works under --init.
ENTRYPOINT ["tini", "-s", "--", "lux9"]
CMD ["up"]
