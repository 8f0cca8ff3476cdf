"""An error that follows from one of Celery's habits names emq's way."""

from __future__ import annotations

from unittest import mock

import pytest
from sqlalchemy.orm import DeclarativeBase, Mapped, mapped_column

import emq

app = emq.App("redis://queue.example")


class Base(DeclarativeBase):
    pass


class User(Base):
    __tablename__ = "users"
    id: Mapped[int] = mapped_column(primary_key=True)


@app.task
def send(user: int) -> None: ...
@app.task
def untyped(users, countdown=0): ...
@app.task
def typed(users: list[User] | None) -> None: ...


@pytest.mark.parametrize(
    ("habit", "error", "cure"),
    [
        (lambda: send.delay(1), AttributeError, r"task\.enqueue"),
        (lambda: send.apply_async((1,)), AttributeError, r"task\.using"),
        (lambda: send.using(priority=1).delay(1), AttributeError, r"task\.enqueue"),
        (lambda: send.handle(emq.mint("JOB")).revoke(), AttributeError, r"handle\.cancel"),
        (lambda: app.send_task("send"), AttributeError, "stub"),
        (lambda: send.using(countdown=5), TypeError, "delay="),
        (lambda: send.enqueue(1, countdown=5), TypeError, "delay="),
        (lambda: send.enqueue(1, queue="urgent"), TypeError, r"using\(queue="),
        (lambda: app.task(max_retries=3), TypeError, "attempts, which includes"),
        (lambda: send.enqueue(User()), TypeError, "User is a database row; pass its id"),
        (lambda: untyped.enqueue([User()]), TypeError, "User is a database row"),
        (lambda: typed.enqueue(None), emq.MalformedArgument, "User is a database row"),
    ],
)
def test_the_error_names_the_cure(habit, error, cure):
    with pytest.raises(error, match=cure):
        habit()


def test_a_tasks_own_parameter_is_not_taken_for_an_option():
    with pytest.raises(TypeError, match=r"'users'$"):
        untyped.enqueue(countdown=5)


def test_no_name_of_celery_is_an_alias():
    assert not hasattr(send, "delay")
    with pytest.raises(AttributeError), mock.patch.object(send, "delay"):
        pass


def test_another_missing_attribute_keeps_its_usual_error():
    with pytest.raises(AttributeError) as raised:
        send.enqeue(1)

    assert (raised.value.name, raised.value.obj) == ("enqeue", send)  # Python suggests a spelling from these
