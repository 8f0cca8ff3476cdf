"""The Mini App's actions. They call the chat bot's actions, but return snapshots instead of sending messages.

Their actor comes from `Actor.for_app`. If the app was opened from a group, that group's games are played in the group,
and all other requests run in the player's private chat. Every write is safe to repeat.
"""
