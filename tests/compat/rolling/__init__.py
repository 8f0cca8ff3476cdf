"""Run the previous release beside this one.

A rolling upgrade starts two bots, a worker and a notifier of the previous release on PostgreSQL. It runs the working
tree's `db upgrade`, replaces the processes one at a time and rolls them back, while players use every feature. It fails
on a lost or repeated guess or message, a quarantined update, a logged error, or a violation in either release's audit.
"""
