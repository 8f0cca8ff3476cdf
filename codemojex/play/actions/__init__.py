"""The use cases: one function for each thing a player can do, independent of any front end.

An action takes a `Context`, checks permission, applies the rule and returns a result or raises a refusal.
It adds any messages for other chats to the outbox. The reply to the actor is left to the front end.

    await runner.run(Actor.in_private(person), games.start, RequestedOptions(level=Level.EASY))
"""
