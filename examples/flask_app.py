"""A Flask app that enqueues a task, and reports its result."""

from flask import Flask, request

import emq

web = Flask(__name__)
app = emq.App()


@app.task(attempts=3)
def send(to: str) -> str:
    return f"sent to {to}"


@web.post("/letters")
def create_letter() -> dict[str, str]:
    return {"id": send.enqueue(request.form["to"]).id}


@web.get("/letters/<id>")
def show_letter(id: str) -> dict[str, str | None]:
    handle = send.handle(id)
    status = handle.status()
    return {"status": status, "result": handle.result() if status == "completed" else None}
