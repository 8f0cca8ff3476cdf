"""Import paths of release 80f80da. This folder is on ``codemojex.testing.__path__``."""
