"""Django's settings are global, so these tests run the project in `project/` in processes of their own."""

collect_ignore = ["project"]
