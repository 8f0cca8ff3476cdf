"""Programs that `record` runs with a release's interpreter. They import that release and nothing from `tests`."""
