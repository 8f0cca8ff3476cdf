"""Other people's applications, from PyPI, run on emq with their own defaults. Run `make test-env KIND=applications`."""
