"""`make test-systemd`: an operator's first days, on a Debian guest with real systemd. It is not part of CI."""
