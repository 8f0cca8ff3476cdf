### El recordatorio diario y las zonas horarias.

reminder = 📅 ¡Te espera el reto de hoy! Cierre: { $left }.
reminder-streak =
    { $n ->
        [1] 🔥 ¡Juega ahora para mantener tu racha!
       *[other] 🔥 ¡Mantén tu racha de { $n } días!
    }
reminder-last = Si hoy tampoco juegas, dejaré de recordártelo.
remind-ask = 🔔 ¿Quieres un recordatorio a las { $time } los días que no hayas jugado?
remind-on = 🔔 Te avisaré a las <b>{ $time }</b> ({ $zone }) los días que no hayas jugado.
remind-usual = 🔔 Los días que no hayas jugado, te avisaré poco después de tu hora habitual. Por ahora, a las { $time }.
remind-off = 🔕 Recordatorio diario desactivado.
zone-ask =
    🌍 <b>¿Qué hora es donde estás?</b>
    Toca tu hora actual o envía tu ciudad así: <code>/daily zona Bogotá</code>
zone-unknown = No encontré la zona horaria de «{ $place }».
zone-offer = ¿Es tu zona horaria? Toca el botón para elegirla.
time-meaning = ¿Son las { $time } donde estás, o quieres que te avise a esa hora?
button-time-now = 🌍 Aquí son las { $time }
button-remind-at = 🔔 Avisarme a las { $time }
zone-set = 🌍 Zona horaria: <b>{ $zone }</b>. Hora actual: { $time }.
zone-others = El horario de verano cambia según el país. Si una de estas zonas te corresponde mejor, tócala.
button-reminder = ⏰ Recordatorio
button-remind-me = 🔔 Avisarme
button-remind-when = ⏰ Cambiar hora
button-remind-usual = Mi hora habitual
button-remind-earlier = ◀ 1 hora antes
button-remind-later = 1 hora después ▶
button-remind-stop = 🔕 No avisar más
button-zone = 🌍 Zona horaria
button-zone-keep = Mantener { $zone }

## Palabras que se pueden escribir después de /daily, separadas por comas. La primera aparece en los ejemplos.

daily-word-remind = recordar, recordatorio, recordatorios, recuérdame, recuérdamelo, recordarme, avisar, avísame, avisarme, aviso
daily-word-usual = habitual, siempre, activar
daily-word-off = desactivar, apagar, parar, quitar, cancelar, nunca
daily-word-clock = reloj
daily-word-zone = zona, huso, ciudad
daily-word-morning = mañana, mañanas, madrugada
daily-word-noon = mediodía
daily-word-afternoon = tarde, tardes
daily-word-evening = atardecer, anochecer
daily-word-night = noche, noches
daily-word-midnight = medianoche
# Se ignoran, como en «avísame todos los días a las 8 en punto».
daily-word-filler = a, al, la, las, el, los, de, del, en, por, sobre, hacia, como, cada, todos, todas, día, días, diario, hora, horas, hs, hrs, horaria, horario, punto, favor

# Más nombres de zonas horarias. Ya se conocen la ciudad de cada zona y los países que solo tienen una.
zone-places =
    Europe/Madrid: España, Sevilla, Valencia, Zaragoza, Málaga, Bilbao, Murcia, Palma, Alicante, Granada, Valladolid, Vigo
    Atlantic/Canary: Islas Canarias, Tenerife, Gran Canaria, Las Palmas
    America/Mexico_City: México, CDMX, Guadalajara, Puebla, Querétaro, Toluca, Veracruz, Oaxaca
    America/Bogota: Medellín, Cali, Barranquilla, Cartagena, Bucaramanga
    America/Argentina/Buenos_Aires: Argentina, CABA, La Plata, Mar del Plata
    America/Santiago: Chile, Santiago, Valparaíso, Viña del Mar, Concepción, Antofagasta
    America/Lima: Arequipa, Cusco, Cuzco, Trujillo
    America/Caracas: Maracaibo, Barquisimeto, Maracay
    America/Guayaquil: Ecuador, Quito
    America/La_Paz: Cochabamba, Santa Cruz de la Sierra, Sucre
    America/Guatemala: Ciudad de Guatemala
    America/El_Salvador: San Salvador
    America/Tegucigalpa: San Pedro Sula
    America/Costa_Rica: San José de Costa Rica
    America/Panama: Ciudad de Panamá
    America/Havana: Habana, Santiago de Cuba
    America/Puerto_Rico: San Juan de Puerto Rico
    America/New_York: Filadelfia, Orlando
