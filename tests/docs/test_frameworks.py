"""A project that follows the page of FastAPI or Flask gets no warning, in its requests or from its worker."""

from __future__ import annotations

import pytest

from emq.embedded.temporary import temporary_server
from tests.docs.files import ROOT
from tests.docs.reader import Reader

pytestmark = pytest.mark.thorough

VISITS = {
    "fastapi": """
import asyncio, httpx
from shop import database, send_receipt, web

async def main():
    client = httpx.AsyncClient(transport=httpx.ASGITransport(web), base_url="http://test")
    client.headers["Authorization"] = "Bearer secret"
    async with database(), client:
        replies = [await client.post("/orders?email=ada@example.org") for _ in range(50)]
        for reply in replies:
            await send_receipt.async_handle(reply.json()["job"]).result(60)

asyncio.run(main())
""",
    "flask": """
from shop import web, welcome

for reply in [web.test_client().post("/signup", data={"email": "ada@example.org"}) for _ in range(50)]:
    welcome.handle(reply.json["job"]).result(60)
""",
}

# The reader fails a program that prints anything which its comments do not show.
PRINT_WARNINGS = "import logging, sys\nlogging.basicConfig(stream=sys.stdout)\n"


@pytest.mark.parametrize("framework", VISITS)
def test_the_pages_project_serves_visitors_without_a_warning(framework, tmp_path):
    page = (ROOT / f"docs/emq/{framework}.md").read_text("utf-8")
    with temporary_server() as url:
        Reader(tmp_path, url).run_page(f"{page}\n```python\n{PRINT_WARNINGS}{VISITS[framework]}```\n")

    (log,) = [file.read_text() for file in tmp_path.glob("*.log")]
    levels = {word for word in log.split() if word in ("INFO", "WARNING", "ERROR")}
    assert levels == {"INFO"}, log
