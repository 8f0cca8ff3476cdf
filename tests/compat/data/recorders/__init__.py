"""Programs that `record` runs with a release's interpreter. They import that release and nothing from `tests`.

They drive it through commands, `codemojex.testing`, HTTP and SQL, so that they keep working when internal modules move.
They must run on the previous release and on the working tree, so they use only the names that both have.
"""
