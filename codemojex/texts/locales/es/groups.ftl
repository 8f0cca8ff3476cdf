### Grupos.

board-moved = ⬇️ El tablero está ahora más abajo. Toca /board para verlo.
