### The proof that the code never changed.

verify-kept = ✅ <b>The code in your last game never changed.</b> It matches the seal from the start of that game.
verify-broken = ❌ <b>The code in your last game doesn't match its seal.</b> This should never happen. Please report it.
verify-code =
    Code: { $symbols }
    Random number: <code>{ $nonce }</code>
    Full seal: <code>{ $commitment }</code>
verify-hand =
    To check it yourself, run this in a terminal. It prints the same seal:
    <pre>{ $command }</pre>
verify-running =
    🔒 The full seal of your current game is <code>{ $commitment }</code>
    Send /verify again when the game ends to check that the code didn't change.
verify-nothing = There's nothing to check yet. Send /new to play a game first.
