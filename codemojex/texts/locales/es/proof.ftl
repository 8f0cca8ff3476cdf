### La prueba de que el código no cambió.

verify-kept = ✅ <b>El código de tu última partida nunca cambió.</b> Coincide con el sello del inicio de esa partida.
verify-broken = ❌ <b>El código de tu última partida no coincide con su sello.</b> Esto no debería pasar nunca. Por favor, avisa del error.
verify-code =
    Código: { $symbols }
    Número aleatorio: <code>{ $nonce }</code>
    Sello completo: <code>{ $commitment }</code>
verify-hand =
    Para comprobarlo por tu cuenta, ejecuta esto en una terminal. Verás el mismo sello:
    <pre>{ $command }</pre>
verify-running =
    🔒 El sello completo de tu partida actual es <code>{ $commitment }</code>
    Cuando termine, envía /verify otra vez para comprobar que el código no cambió.
verify-nothing = Aún no hay nada que comprobar. Primero juega una partida con /new.
