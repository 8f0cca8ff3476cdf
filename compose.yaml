# The bot in one container; see docs/operating/container.md. Put COMPOSE_PROJECT_NAME, TELEGRAM_TOKEN and any other
# settings in .env, then:
#
#   docker compose up -d --wait
#
# The project's name also names its container, image and volume. It has no default, because two checkouts with one name
# would share them, and `down --volumes` in one would delete the other's data.
name: >-
  ${COMPOSE_PROJECT_NAME:?Add one line to .env.
  A bot that this checkout has already run must use COMPOSE_PROJECT_NAME=codemojex-single, or it will start without its data.
  A new bot must use a name of its own, such as COMPOSE_PROJECT_NAME=codemojex-123456789, with its token's first part.}

services:
  bot:
    build: .
    restart: unless-stopped
    init: true
    stop_grace_period: 15s
    env_file: .env
    # These override .env, whose paths and addresses may have been written for a bot outside a container.
    environment:
      TELEGRAM_TOKEN: ${TELEGRAM_TOKEN:-} # empty with TELEGRAM_TOKEN_FILE
      CODEMOJEX_HOME: /data
      BACKUP_DIR: /data/backups
      OPS_LISTEN: 0.0.0.0:9100
      WEBHOOK_LISTEN: 0.0.0.0:8080
      MINIAPP_LISTEN: 0.0.0.0:8090
    volumes: ["data:/data"]
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ulimits: {nofile: 65536} # the Mini App holds a connection for each player
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}

volumes:
  data:
