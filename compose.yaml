# The bot in one container; see docs/operating/container.md. Put TELEGRAM_TOKEN and any other settings in .env, then:
#
#   docker compose up -d --wait
#
# The project's name also names its image and volume, which keeps them apart from those of deploy/compose.yaml.
# Every checkout has this name, so a second bot on the machine needs its own COMPOSE_PROJECT_NAME in .env.
name: codemojex-single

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
