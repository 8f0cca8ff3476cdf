### Los duelos, en los que otra persona juega con tu código, y las revanchas.

challenge-begins = ⚔️ <b>¡{ $name } te desafía a descifrar el mismo código!</b>
challenge-to-beat = Resultado por superar: { $result }.
challenge-uncracked = No logró descifrarlo. ¿Podrás tú?
challenge-waits = ⚔️ Primero termina tu partida actual y luego toca el botón de abajo.
challenge-again = ⚔️ Empezar duelo

duel-won = ⚔️ <b>¡Le ganaste a { $name }!</b>
duel-lost = ⚔️ <b>Esta vez gana { $name }.</b>
duel-drawn = ⚔️ <b>¡Empataste con { $name }!</b>
duel-you = Tú: { $result }
duel-other = { $name }: { $result }
score-guesses =
    { $n ->
        [one] { $n } intento
       *[other] { $n } intentos
    }
score-hints =
    { $n ->
        [one] { $guesses } + { $n } pista
       *[other] { $guesses } + { $n } pistas
    }
duel-missed = sin descifrar
duel-score = Tú <b>{ $won } – { $lost }</b> { $name }
duel-draws =
    { $n ->
        [one] { $score } ({ $n } empate)
       *[other] { $score } ({ $n } empates)
    }

rematch-button = ⚔️ Revancha
rematch-with = ⚔️ Revancha: { $name }
rematch-started = ⚔️ <b>¡Revancha!</b> Empiezas tú, y luego { $name } juega con el mismo código.
rematch-sent = ⚔️ Ya desafiaste a { $name }. Te avisaré quién gana.
rematch-offered = ⚔️ <b>¡{ $name } quiere la revancha!</b>
rematch-accept = ⚔️ Aceptar duelo
rematch-pending = ⏳ { $name } aún no ha jugado tu último duelo. Te contaré cómo le va.

rivals = ⚔️ <b>Tus rivales</b>
rivals-none = Aún no tienes rivales. Termina una partida individual y envíasela a alguien para empezar un duelo.

refused-no-such-challenge = Ese duelo ya no está disponible. Envía /new para empezar tu propia partida.
refused-code-known = Ya jugaste con este código. Envía /new para recibir otro.
