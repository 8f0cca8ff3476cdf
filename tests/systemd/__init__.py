"""`make test-systemd`: an operator's first days, on a Debian guest with real systemd. It is not part of CI.

The guest has no network. The scenario upgrades an earlier release through broken builds, hangups and kills, rolls back,
restores, reboots, loses a disk, breaks a setting, moves servers and uninstalls. After each step, an open game must
continue. Downloads are cached in `build/systemd`, and nothing else on the host changes.
"""
