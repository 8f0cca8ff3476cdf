"""Run the ``codemojex`` command in a process that may open only 256 files."""

import resource
import runpy

resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256))
runpy.run_module("codemojex", run_name="__main__", alter_sys=True)
