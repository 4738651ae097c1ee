# The image of all of lignum's programs: ops/README.md.
# BASE can be any image with glibc, a shell, npm, and a current release of Node 26.
ARG BASE=node:26.15.1-bookworm-slim

FROM ${BASE} AS build
WORKDIR /source
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit
COPY . .
# `lignum --version` prints this commit.
ARG COMMIT=unknown
# The package keeps the dependencies that `npm ci` has checked by their hashes.
# It needs no second Node, no forge, no bb for other platforms, and no compiler, which npm keeps as an optional peer.
RUN echo "${COMMIT}" > src/platform/process/commit.txt \
  && npm pack --silent \
  && npm prune --omit=dev --ignore-scripts --no-audit \
  && rm -r node_modules/node-linux-* node_modules/@foundry-rs/forge-* node_modules/typescript node_modules/@typescript \
  && platform="$(node --print 'process.arch.replace("x64", "amd64")')-linux" \
  && find node_modules/@aztec/bb.js/build -mindepth 1 -maxdepth 1 ! -name "${platform}" -exec rm -r {} + \
  && find node_modules/.bin -xtype l -delete \
  && mkdir /package \
  && tar -xzf lignum-*.tgz --strip-components=1 -C /package \
  && mv node_modules /package/ \
  && chmod -R a+rX /package \
  && chmod a+x /package/dist/main.js

FROM ${BASE}
COPY --from=build /package /usr/local/lib/node_modules/lignum
RUN ln -s ../lib/node_modules/lignum/dist/main.js /usr/local/bin/lignum \
  && install -d -o 10001 -g 0 -m 770 /var/lib/lignum
# Any user id works. Compiled code is kept with the data.
ENV XDG_CACHE_HOME=/var/lib/lignum/.cache
# A user id without a name has no home folder.
ENV HOME=/var/lib/lignum
# Without this, Node ignores HTTP_PROXY and HTTPS_PROXY.
ENV NODE_USE_ENV_PROXY=1
USER 10001:10001
WORKDIR /var/lib/lignum
ENTRYPOINT ["lignum"]
CMD ["--help"]
