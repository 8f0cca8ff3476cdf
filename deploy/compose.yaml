# A process for each role, with PostgreSQL and Valkey; see docs/operating/deploy.md. Most bots need only ../compose.yaml.
# Put COMPOSE_PROJECT_NAME, TELEGRAM_TOKEN, POSTGRES_PASSWORD (letters and digits) and any other settings in deploy/.env.
# Then, in this folder:
#
#   docker compose up -d --build --wait
#   docker compose up -d --scale worker=4
#   docker compose run --rm cli doctor
#   docker compose cp bot:/backups .   # the daily backups
#   docker compose logs console        # the console's address, with a token if CONSOLE_TOKEN is unset
#   docker compose run --rm cli alerts # add the line that it prints to .env, and run `up -d` again
#
# To back up, and copy the backup to the host with the file of deletions and bans:
#
#   docker compose run --rm cli backup --replace /backups/game.backup
#   docker compose run --rm -T --entrypoint sh cli -c 'cd /backups && tar -c game.backup *-bans.txt' | tar -x
#
# To upgrade, back up, pull the new source and run `up -d --build --wait`. To restore:
#
#   docker compose stop bot worker notifier console
#   docker compose run --rm cli restore --replace /backups/game.backup
#   docker compose up -d --wait
#
# In .env, give each comment its own line, and put single quotes around a value that contains $.
#
# The project's name also names its containers, volumes and image, so each bot must have its own.
name: >-
  ${COMPOSE_PROJECT_NAME:?Add one line to .env.
  A bot that this checkout has already run must use COMPOSE_PROJECT_NAME=codemojex, or it will start without its data.
  A new bot must use a name of its own, such as COMPOSE_PROJECT_NAME=codemojex-123456789, with its token's first part.}

x-codemojex: &codemojex
  image: ${COMPOSE_PROJECT_NAME}
  pull_policy: never
  restart: always
  stop_grace_period: 15s
  read_only: true
  tmpfs: [/tmp]
  # The data is shared, so that all bots use the same generated webhook secret.
  volumes: ["data:/data", "backups:/backups"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  env_file: [{path: .env, required: false}]
  environment: &environment
    TELEGRAM_TOKEN: ${TELEGRAM_TOKEN:-} # empty with TELEGRAM_TOKEN_FILE
    DATABASE_URL: postgresql+psycopg://codemojex:${POSTGRES_PASSWORD:?choose one of letters and digits}@postgres/codemojex
    REDIS_URL: redis://valkey:6379/0
    BACKUP_DIR: /backups
    WEBHOOK_LISTEN: ${WEBHOOK_LISTEN:-0.0.0.0:8080}
    MINIAPP_LISTEN: 0.0.0.0:8090

services:
  # Creates or upgrades the schema and exits. Bots and workers start after it.
  migrate:
    <<: *codemojex
    # Only this service builds the image for `up`, because Docker can refuse parallel builds of one tag.
    build: &build {context: .., dockerfile: deploy/Dockerfile}
    command: [db, upgrade]
    restart: "no"
    healthcheck:
      disable: true
    depends_on:
      postgres:
        condition: service_healthy

  # Runs one command, such as backup or restore. `docker compose up` does not start it.
  cli:
    <<: *codemojex
    build: *build
    profiles: [cli]
    command: [doctor]
    restart: "no"
    healthcheck:
      disable: true
    depends_on:
      postgres:
        condition: service_healthy

  # When polling, a second bot is a standby. With WEBHOOK_URL, every bot accepts updates.
  bot:
    <<: *codemojex
    command: [bot]
    ulimits: &open-files {nofile: 65536} # the Mini App holds a connection for each player
    depends_on: &after
      migrate:
        condition: service_completed_successfully
      valkey:
        condition: service_healthy

  # Terminates TLS for the webhook and the Mini App, with an automatic certificate. To enable it, point a DNS name at
  # this machine, open ports 80 and 443, leave WEBHOOK_LISTEN unset, and add to .env the first two lines and either URL,
  # or both:
  #   COMPOSE_PROFILES=proxy
  #   PUBLIC_HOST=bot.example.org
  #   WEBHOOK_URL=https://bot.example.org/telegram
  #   MINIAPP_URL=https://bot.example.org/
  proxy:
    image: caddy:2
    profiles: [proxy, webhook]
    restart: always
    environment:
      PUBLIC_HOST: ${PUBLIC_HOST:-localhost}
    ulimits: *open-files
    ports: ["80:80", "443:443"]
    volumes: ["certificates:/data", "./Caddyfile:/etc/caddy/Caddyfile:ro"]

  worker:
    <<: *codemojex
    command: [worker]
    depends_on: *after
    scale: 2

  # Optional, because the bot sends messages too. Enable with `--scale notifier=2`.
  notifier:
    <<: *codemojex
    command: [notifier]
    depends_on: *after
    scale: 0

  # http://127.0.0.1:9280/ on this machine. It requires a token.
  console:
    <<: *codemojex
    command: [console, --listen, "0.0.0.0:9280"]
    environment:
      <<: *environment
      OPS_LISTEN: bot:9100 # the process whose readiness it shows
    ports: ["127.0.0.1:9280:9280"]
    healthcheck:
      test: [CMD, python3, -c, "import urllib.request; urllib.request.urlopen('http://127.0.0.1:9280/console.svg', timeout=5)"]
    depends_on: *after

  postgres:
    image: postgres:17
    restart: always
    environment:
      POSTGRES_USER: codemojex
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?choose one of letters and digits}
    volumes: ["postgres:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, --username=codemojex, --host=127.0.0.1]
      interval: 5s

  # Needs no backup: the sweep enqueues pending guesses again from the database.
  valkey:
    image: valkey/valkey:9
    restart: always
    command: [valkey-server, --appendonly, "yes", --maxmemory-policy, noeviction]
    volumes: ["valkey:/data"]
    healthcheck:
      test: [CMD, valkey-cli, ping]
      interval: 5s

volumes:
  backups:
  certificates:
  data:
  postgres:
  valkey:
