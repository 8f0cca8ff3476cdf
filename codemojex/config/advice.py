"""Advice that several messages give. It depends on how the bot is deployed, which the program cannot always know."""

RESTART_ADVICE = (
    "restart the bot (with Compose, run `docker compose up -d`; its `restart` keeps the old settings)"
)

OTHER_BOT_ADVICE = (
    "use the token of the database's bot, or set DATABASE_URL to another database. "
    "With Compose, give each bot its own COMPOSE_PROJECT_NAME, and do not run `down --volumes`, which would delete "
    "the other bot's data and backups (see docs/operating/container.md)"
)
