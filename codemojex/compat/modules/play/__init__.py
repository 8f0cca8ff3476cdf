"""Import paths of release 80f80da. This folder is on ``codemojex.play.__path__``."""
