# The bot in one container, with its data and daily backups in /data; see docs/operating/container.md.
#
#   docker build -t codemojex .
#   docker run -d --name bot --restart unless-stopped -e TELEGRAM_TOKEN=… -v codemojex:/data codemojex
#   docker exec bot codemojex alerts && docker restart bot
FROM python:3.11-trixie AS build
WORKDIR /source
# Copy only named paths, so that a .env file never enters the image.
COPY Makefile pyproject.toml requirements.txt README.md LICENSE .env.example ./
COPY alembic alembic
COPY codemojex codemojex
COPY emq emq
COPY lua lua
COPY native native
COPY packaging packaging
RUN make install PREFIX=/opt PYTHON=/usr/local/bin/python3

FROM python:3.11-slim-trixie
# For backup and restore. pg_dump must be at least as new as the server.
RUN apt-get update \
    && apt-get install -y --no-install-recommends postgresql-client-17 \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /opt /opt
# This user must own any folder that is mounted here.
RUN install -d -o 10001 -g 10001 -m 700 /data /backups
# With this file, the bot refuses to create its database unless a volume holds it.
RUN touch /etc/codemojex-image
USER 10001:10001
WORKDIR /data
ENV PATH=/opt/bin:$PATH CODEMOJEX_HOME=/data OPS_LISTEN=0.0.0.0:9100 PYTHONUNBUFFERED=1
# The webhook (set WEBHOOK_LISTEN=:8080) and the Mini App (MINIAPP_LISTEN=:8090), both off by default; health and metrics.
EXPOSE 8080 8090 9100
# A standby bot fails this check.
HEALTHCHECK --start-period=60s CMD ["python3", "-c", "import urllib.request; urllib.request.urlopen('http://127.0.0.1:9100/ready', timeout=5)"]
ENTRYPOINT ["codemojex"]
CMD ["up", "--setup"]
