### The proof that the code never changed.

verify-kept = ✅ <b>The code in your last game never changed.</b> It matches the fingerprint from the start of that game.
verify-broken = ❌ <b>The code in your last game doesn't match its fingerprint.</b> This should never happen. Please report it.
verify-code =
    Code: { $symbols }
    Random number: <code>{ $nonce }</code>
    Full fingerprint: <code>{ $commitment }</code>
verify-hand =
    To check it yourself, run this in a terminal. It prints the same fingerprint:
    <pre>{ $command }</pre>
verify-running =
    🔒 The full fingerprint of your current game is <code>{ $commitment }</code>
    Send /verify again when the game ends to check that the code didn't change.
verify-nothing = There's nothing to check yet. Send /new to play a game first.
