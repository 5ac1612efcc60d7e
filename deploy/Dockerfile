# Build the image with:  docker build -t tessera -f deploy/Dockerfile .
FROM node:26-slim AS build
WORKDIR /build
# Dependencies have their own layer, which stays cached when the sources change. The build script needs the
# sources, so it runs later, as part of `npm pack`.
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY . .
RUN npm pack

FROM node:26-slim
COPY --from=build /build/tessera-db-*.tgz /tmp/
RUN npm install --global /tmp/tessera-db-*.tgz && rm -rf /root/.npm
RUN mkdir /data && chown node /data
USER node
# The server writes its address and access key to the ready file, which keeps the secret key out of the log.
ENV TESSERA_HOST=0.0.0.0 TESSERA_DATA=/data TESSERA_READY_FILE=/tmp/tessera.env
VOLUME /data
EXPOSE 8453
# The container is healthy when the server is ready. The start period allows time to replay a long write-ahead
# log. The check does not verify the TLS certificate, which is issued for the public name and not for loopback.
HEALTHCHECK --interval=5s --timeout=5s --start-period=10m CMD ["node", "-e", \
  "(process.env.TESSERA_TLS_CERT ? https : http).get({ host: '127.0.0.1', port: process.env.TESSERA_PORT || 8453, path: '/ready', rejectUnauthorized: false }, (answer) => process.exit(answer.statusCode === 200 ? 0 : 1))"]
ENTRYPOINT ["tessera"]
CMD ["serve"]
