# One image for every role. From the repository root: `docker build -f deploy/images/Dockerfile -t hoodcloud-controlplane:0.4.0 .`
# Pin the two images by digest in your registry. The result has no shell and no package manager, and runs as nobody.
FROM node:26.15.1-bookworm AS build
WORKDIR /src
COPY package.json package-lock.json .npmrc ./
COPY packages packages
COPY tools tools
COPY deploy/*.sh deploy/agent.yaml deploy/
COPY deploy/debian deploy/debian
COPY deploy/systemd deploy/systemd
COPY tsconfig.json LICENSE ./
RUN npm ci --no-audit --no-fund && npm run build:controlplane
# gpgv verifies the signatures of releases. The final image has only its C library.
RUN mkdir -p /gpgv/usr/bin /gpgv/usr/lib && cp /usr/bin/gpgv /gpgv/usr/bin/ \
  && ldd /usr/bin/gpgv | awk '/=>/ && $1 !~ /^libc\./ { print $3 }' | xargs cp -L -t /gpgv/usr/lib
# Node needs libatomic, which the final image lacks.
RUN mkdir -p /atomic/usr/lib && cp -L /usr/lib/*-linux-gnu/libatomic.so.1 /atomic/usr/lib/

FROM gcr.io/distroless/cc-debian12:nonroot
COPY --from=build /usr/local/bin/node /usr/bin/node
COPY --from=build /atomic/ /
COPY --from=build /gpgv/ /
COPY --from=build /src/dist/controlplane /opt/hoodcloud
COPY deploy/images/ready.mjs /opt/hoodcloud/ready.mjs
ENV NODE_ENV=production
WORKDIR /opt/hoodcloud
USER 65532:65532
EXPOSE 8080 9090 9091
HEALTHCHECK --interval=15s --timeout=5s --start-period=60s CMD ["/usr/bin/node", "ready.mjs"]
ENTRYPOINT ["/usr/bin/node", "hoodcloud.mjs"]
