"""A Flask app factory with a database. A letter and the job that sends it commit together."""

import os
import secrets
from datetime import timedelta
from pathlib import Path

from flask import Blueprint, Flask, Request, Response, abort, request
from flask_sqlalchemy import SQLAlchemy
from sqlalchemy.orm import Mapped, mapped_column

import emq

db = SQLAlchemy()
app = emq.App()
views = Blueprint("letters", __name__)


class Letter(db.Model):
    id: Mapped[int] = mapped_column(primary_key=True)
    to: Mapped[str]
    is_sent: Mapped[bool] = mapped_column(default=False)


@app.task(attempts=3, history=timedelta(days=30))
def send(letter_id: int) -> None:
    db.session.get_one(Letter, letter_id).is_sent = True
    db.session.commit()


@views.post("/letters")
def create_letter() -> dict[str, int]:
    letter = Letter(to=request.form["to"])
    db.session.add(letter)
    db.session.flush()
    send.using(transaction=db.session).enqueue(letter.id)
    db.session.commit()
    return {"id": letter.id}


@views.get("/letters/<int(max=2147483647):id>")
def show_letter(id: int) -> dict[str, object]:
    letter = db.get_or_404(Letter, id)
    return {"to": letter.to, "is_sent": letter.is_sent}


def console_access(request: Request) -> str:
    given = request.authorization and request.authorization.password
    password = os.environ.get("STAFF_PASSWORD")
    if not (given and password and secrets.compare_digest(given.encode(), password.encode())):
        abort(Response(status=401, headers={"WWW-Authenticate": "Basic"}))
    return "write"


def create_app() -> Flask:
    web = Flask(__name__, instance_path=str(Path.cwd()))
    web.config["SQLALCHEMY_DATABASE_URI"] = "sqlite:///letters.sqlite3"
    web.config.from_prefixed_env()
    web.register_blueprint(views)
    web.register_blueprint(emq.console.blueprint(app, access=console_access), url_prefix="/jobs")
    db.init_app(web)

    app.url = web.config.get("REDIS_URL")
    app.middleware = [lambda job: web.app_context()]  # each job gets its own database session
    with web.app_context():
        app.outbox = emq.sqlalchemy.Outbox(db.engine, db.metadata)
        db.create_all()
        db.engine.dispose()  # a server that forks must not share the connection
    return web


web = create_app()
