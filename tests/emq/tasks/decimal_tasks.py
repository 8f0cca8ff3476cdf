"""Tasks that change the decimal context, in a module that a child process can import quickly."""

import decimal

import emq

app = emq.App()


def read_and_spoil() -> str:
    """Return the current decimal context as text, and then change all of it."""
    context = decimal.getcontext()
    seen = repr(context)
    context.rounding, context.prec, context.Emin, context.Emax = decimal.ROUND_DOWN, 3, -9, 9
    context.capitals, context.clamp = 1, 0
    context.clear_traps()
    context.flags[decimal.Inexact] = True
    return seen


@app.task
async def in_loop() -> str:
    return read_and_spoil()


@app.task
def in_thread() -> str:
    return read_and_spoil()


@app.task(process=True)
def in_child() -> str:
    return read_and_spoil()


@app.task(process=True)
async def in_child_loop() -> str:
    return read_and_spoil()
