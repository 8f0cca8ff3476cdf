"""The `deploy` command. `plan` checks the machine and changes nothing; `install` applies the plan, or rolls it back.

The service uses the operator's own installation, settings and data, and is isolated by systemd's sandbox. With a copy
under a dedicated account, every command would need `sudo -u`, there would be a second installation to upgrade, and
moving the data could fail halfway. Only a root operator's service gets its own account, because a sandbox alone would
not protect root's files.

With a domain, the bot still polls Telegram, so that the game works in chat if the proxy or its certificate breaks. The
bot's settings change only after Caddy has a certificate, which proves that the domain reaches this machine.
"""
