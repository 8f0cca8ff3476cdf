### The daily reminder and time zones.

reminder = 📅 O enigma de hoje está esperando você! Fim do prazo: { $left }.
reminder-streak =
    { $n ->
        [1] 🔥 Jogue agora para manter sua sequência!
       *[other] 🔥 Mantenha sua sequência de { $n } dias!
    }
reminder-last = Se você pular este também, eu paro de mandar lembretes.
remind-ask = 🔔 Quer um lembrete às { $time } nos dias em que ainda não tiver jogado?
remind-on = 🔔 Vou lembrar você às <b>{ $time }</b> ({ $zone }) nos dias em que ainda não tiver jogado.
remind-usual = 🔔 Se você ainda não tiver jogado, mando um lembrete pouco depois do seu horário de costume. Por enquanto, às { $time }.
remind-off = 🔕 Lembretes desativados.
zone-ask =
    🌍 <b>Que horas são aí?</b>
    Toque no seu horário abaixo ou mande sua cidade, assim: <code>/daily fuso São Paulo</code>
zone-unknown = Não encontrei o fuso horário de “{ $place }”.
zone-offer = Esse é o seu fuso horário? Toque no botão para escolher.
time-meaning = São { $time } aí, ou você quer um lembrete nesse horário?
button-time-now = 🌍 Aqui são { $time }
button-remind-at = 🔔 Lembrete às { $time }
zone-set = 🌍 Fuso horário: <b>{ $zone }</b>. Hora local: { $time }.
zone-others = O horário de verão varia de país para país. Se uma destas opções servir melhor, toque nela.
button-reminder = ⏰ Lembrete diário
button-remind-me = 🔔 Lembrete
button-remind-when = ⏰ Mudar horário
button-remind-usual = Hora de costume
button-remind-earlier = ◀ 1 hora antes
button-remind-later = 1 hora depois ▶
button-remind-stop = 🔕 Sem lembretes
button-zone = 🌍 Fuso horário
button-zone-keep = Manter { $zone }

## Words that players can type after /daily, separated by commas. The first is shown in examples.

daily-word-remind = lembrete, lembretes, lembrar, lembre, lembra, lembre-me, avisar, avise, avisa
daily-word-usual = habitual, costume, ativar, ligar
daily-word-off = desativar, desligar, parar, nunca, não
daily-word-clock = relógio
daily-word-zone = fuso, cidade
daily-word-morning = manhã, manhãs, madrugada
daily-word-noon = meio-dia, meiodia
daily-word-afternoon = tarde, tardes
daily-word-evening = noitinha, anoitecer
daily-word-night = noite, noites
daily-word-midnight = meia-noite, meianoite
# Ignored, as in "lembrar todo dia às 8 horas".
daily-word-filler = me, às, à, ao, de, da, das, do, em, pela, pelas, por, volta, todo, toda, todos, todas, os, dia, dias, sempre, h, hs, hora, horas, horário, favor

# Extra names for time zones. Each zone's own city, and countries with one zone, are known already.
zone-places =
    America/Sao_Paulo: Brasil, BRT, Brasília, SP, RJ, BH, Sampa, Rio de Janeiro, Belo Horizonte, Curitiba, Porto Alegre, Florianópolis, Floripa, Goiânia, Campinas, Guarulhos, Santos, Niterói, Minas Gerais, Paraná, Santa Catarina, Rio Grande do Sul, Goiás, Espírito Santo
    America/Bahia: Salvador, Feira de Santana
    America/Fortaleza: Natal, João Pessoa, Teresina, São Luís, Ceará, Maranhão, Paraíba, Piauí, Rio Grande do Norte
    America/Recife: Pernambuco, Olinda
    America/Maceio: Aracaju, Alagoas, Sergipe
    America/Belem: Pará, Macapá, Amapá
    America/Araguaina: Palmas, Tocantins
    America/Manaus: Amazonas
    America/Cuiaba: Mato Grosso
    America/Campo_Grande: Mato Grosso do Sul
    America/Porto_Velho: Rondônia
    America/Boa_Vista: Roraima
    America/Rio_Branco: Acre
    America/New_York: Nova Iorque, Orlando
    Europe/Lisbon: Portugal, Porto, Coimbra, Braga, Faro
    Atlantic/Madeira: Funchal
    Atlantic/Azores: Ponta Delgada
    Atlantic/Cape_Verde: Praia
    Europe/London: Inglaterra
    Europe/Madrid: Espanha
    Europe/Berlin: Alemanha
