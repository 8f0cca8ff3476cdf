"""Have versions 0.2.0 and 0.3.0 write one database together: ``python -m tests.compat.data.record_two_releases``.

    sqlite/, postgresql/
        database.gz     with the points that 0.2.0 left wrong (recorders/two_releases.py)
        repaired.json   the `points` table after 0.3.0's own sweep has corrected them

It needs PostgreSQL, and `make previous-release`.
"""

from __future__ import annotations

import json
import shutil
import sys
import tempfile
from functools import partial
from pathlib import Path

from codemojex.testing.servers import postgres_database
from emq.testing import queue_server
from tests.compat.data import database_dump
from tests.compat.data.record import RECORDERS, NewDatabase, Release, compress, refuse, sqlite_database
from tests.compat.data.recorders.two_releases import MIDNIGHT
from tests.compat.data.recordings import data_of
from tests.compat.data.rows import read_tables
from tests.compat.data.scrub import scrub, traces
from tests.compat.frozen import SEAL
from tests.support import releases
from tests.support.postgres import postgres_server
from tests.support.releases import git

FOLDER = data_of("e6a0543") / "with-71dd5f3"


def main() -> None:
    FOLDER.mkdir()
    with tempfile.TemporaryDirectory(prefix="record-") as folder:
        old, new = (
            Release(Path(sys.executable), each.root, Path(folder))
            for each in (releases.VERSION_0_2, releases.VERSION_0_3)
        )
        shutil.copytree(RECORDERS, Path(folder, "recorders"))
        _record(old, new, sqlite_database, FOLDER / "sqlite")
        _record(old, new, partial(postgres_database, postgres_server()), FOLDER / "postgresql")
        refuse(
            traces(FOLDER, [Path(folder), releases.NEW.root]), "these files name this machine or its folders"
        )
    (FOLDER / SEAL).write_text(git("rev-parse", releases.VERSION_0_2.root.name) + "\n")


def _record(old: Release, new: Release, new_database: NewDatabase, target: Path) -> None:
    with new_database() as url, queue_server() as redis_url:
        for release, turn in ((old, "first"), (new, "second"), (old, "third")):
            release.run("codemojex", "db", "upgrade", DATABASE_URL=url)
            release.run("recorders.two_releases", url, redis_url, turn)
        scrub(url, MIDNIGHT)
        compress(database_dump.dump(url), target / "database.gz")
        new.run("recorders.two_releases", url, redis_url, "repair")
        rows = ",\n".join(sorted(map(json.dumps, read_tables(url)["points"])))
        (target / "repaired.json").write_text(f"[\n{rows}\n]\n")


if __name__ == "__main__":
    main()
