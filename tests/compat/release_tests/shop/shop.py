"""A Flask application written for emq 0.4.0. It keeps its database connection in ``g``, as Flask's tutorial does."""

import sqlite3
from pathlib import Path

from flask import Flask, current_app, g, request
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor, SpanExporter, SpanExportResult

import emq


class FileExporter(SpanExporter):
    def export(self, spans):
        with Path("spans.jsonl").open("a", encoding="utf-8") as file:
            file.writelines(span.to_json(indent=None) + "\n" for span in spans)
        return SpanExportResult.SUCCESS


provider = TracerProvider()
provider.add_span_processor(SimpleSpanProcessor(FileExporter()))
trace.set_tracer_provider(provider)
tracer = trace.get_tracer("shop")

web, app = Flask(__name__), emq.App()
web.config["DATABASE"] = "shop.sqlite3"


def database():
    if "database" not in g:
        g.database = sqlite3.connect(
            current_app.config["DATABASE"], isolation_level=None, check_same_thread=False
        )
        g.database.execute("CREATE TABLE IF NOT EXISTS shipments (item TEXT)")
    return g.database


@web.teardown_appcontext
def close_database(_error):
    if "database" in g:
        g.pop("database").close()


@app.task(queue="orders", attempts=2, backoff=0.01)
def ship(item: str) -> str:
    with tracer.start_as_current_span("pack"):
        if item == "unicorn":
            raise LookupError("out of stock")
        database().execute("INSERT INTO shipments VALUES (?)", [item])
    return f"shipped {item}"


@web.post("/orders")
def create_order():
    with tracer.start_as_current_span("POST /orders"):
        return {"id": ship.using(delay=request.form.get("delay", type=int)).enqueue(request.form["item"]).id}


@web.get("/orders/<id>")
def show_order(id):
    handle = ship.handle(id)
    status = handle.status()
    return {"status": status, "result": handle.result() if status == "completed" else None}


@web.post("/cancellations")
def cancel_order():
    ship.queue.call(lambda queue: queue.cancel(request.form["id"]))
    return {}


@web.get("/shipments")
def list_shipments():
    return [item for (item,) in database().execute("SELECT item FROM shipments ORDER BY item")]
