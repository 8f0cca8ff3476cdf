"""Push snapshots of games and rooms to connected players.

    commit -> store.changes -> (ChangeRelay, from another process) -> Hub.wake -> Stream -> read -> event

A wake-up carries no data: the stream reads the current state and sends whatever differs from what it sent before.
Wake-ups can therefore be coalesced, repeated or lost, and a client can reconnect to any process.
"""
