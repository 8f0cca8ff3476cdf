### The daily reminder and time zones.

reminder = 📅 Today's puzzle is waiting! Deadline: { $left }.
reminder-streak =
    { $n ->
        [1] 🔥 Play now to keep your streak going!
       *[other] 🔥 Keep your { $n }-day streak going!
    }
reminder-last = I'll stop reminding you if you skip this one too.
remind-ask = 🔔 Want a reminder at { $time } on days you haven't played?
remind-on = 🔔 I'll remind you at <b>{ $time }</b> ({ $zone }) on days you haven't played.
remind-usual = 🔔 On days you haven't played, I'll remind you shortly after the time you usually play. Right now, that means { $time }.
remind-off = 🔕 Daily reminders are off.
zone-ask =
    🌍 <b>What time is it where you are?</b>
    Tap your current time below, or send your city like this: <code>/daily zone London</code>
zone-unknown = I couldn't find a time zone for “{ $place }”.
zone-offer = Is that your time zone? Tap the button to set it.
time-meaning = Is it { $time } where you are, or shall I remind you of the daily puzzle then?
button-time-now = 🌍 It's { $time } here
button-remind-at = 🔔 Remind me at { $time }
zone-set = 🌍 Time zone: <b>{ $zone }</b>. It's { $time } there now.
zone-others = Daylight saving time varies by country. If one of these fits you better, tap it.
button-reminder = ⏰ Daily reminder
button-remind-me = 🔔 Remind me
button-remind-when = ⏰ Change time
button-remind-usual = My usual time
button-remind-earlier = ◀ 1 hour earlier
button-remind-later = 1 hour later ▶
button-remind-stop = 🔕 Stop reminders
button-zone = 🌍 Time zone
button-zone-keep = Keep { $zone }

## Words that players can type after /daily, separated by commas. The first is shown in examples.
## Each is a single word. It must have the same meaning in every language that lists it, fillers included.

daily-word-remind = remind, reminder, reminders
daily-word-usual = usual, on
daily-word-off = off, stop, never
daily-word-clock = clock
daily-word-zone = zone, timezone, tz
daily-word-morning = morning, mornings
daily-word-noon = noon, midday
daily-word-afternoon = afternoon, afternoons
daily-word-evening = evening, evenings, tonight
daily-word-night = night, nights
daily-word-midnight = midnight
# Ignored, as in "remind me every day at 8 o'clock".
daily-word-filler = me, at, around, in, the, every, day, daily, o'clock, time, please

# Extra names for time zones. Each zone's own city, and countries with one zone, are known already.
zone-places =
    America/New_York: ET, EST, EDT, Eastern, NY, NYC, New York City, Washington, Boston, Miami, Atlanta, Philadelphia
    America/Chicago: CT, CST, CDT, Central, Houston, Dallas, Austin, Texas
    America/Denver: MT, MST, MDT, Mountain
    America/Los_Angeles: PT, PST, PDT, Pacific, LA, San Francisco, San Diego, Seattle, California
    America/Sao_Paulo: Rio de Janeiro, Rio, Brasilia
    Europe/London: UK, BST, England, Scotland, Manchester, Edinburgh
    Europe/Berlin: CET, CEST, Germany, Munich, Hamburg, Frankfurt, Cologne
    Europe/Madrid: Spain, Barcelona
    Europe/Lisbon: Portugal
    Europe/Rome: Milan
    Europe/Kyiv: EET, EEST, Ukraine
    Europe/Moscow: MSK, St Petersburg, Saint Petersburg
    Europe/Istanbul: Turkey, Ankara
    Asia/Kolkata: IST, Delhi, New Delhi, Mumbai, Bangalore, Bengaluru, Chennai
    Asia/Shanghai: China, Beijing
    Asia/Tokyo: JST, Osaka
    Australia/Sydney: AEST, AEDT
    Pacific/Auckland: New Zealand, Wellington
