### The proof that the code never changed.

verify-kept = ✅ <b>O código da sua última partida não mudou.</b> Ele confere com o lacre do início da partida.
verify-broken = ❌ <b>O código da sua última partida não confere com o lacre.</b> Isso nunca deveria acontecer. Por favor, relate o problema.
verify-code =
    Código: { $symbols }
    Número aleatório: <code>{ $nonce }</code>
    Lacre completo: <code>{ $commitment }</code>
verify-hand =
    Para conferir por conta própria, rode isto em um terminal. Vai aparecer o mesmo lacre:
    <pre>{ $command }</pre>
verify-running =
    🔒 O lacre completo da sua partida atual é <code>{ $commitment }</code>
    Mande /verify de novo no fim da partida para conferir que o código não mudou.
verify-nothing = Ainda não há o que conferir. Mande /new e jogue uma partida primeiro.
