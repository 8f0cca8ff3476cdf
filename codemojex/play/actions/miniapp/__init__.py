"""The Mini App's use cases. They apply the chat's actions, and return snapshots instead of sending messages.

Their actor comes from `Actor.for_app`. If it is in a group, that group's games are played there and everything else in
the private chat. Every write is safe to repeat.
"""
