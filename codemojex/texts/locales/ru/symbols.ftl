### Темы и названия эмодзи: для экранных дикторов и для тех, кто пишет словами.

theme-fruit = Фрукты
symbol-apple = яблоко
symbol-banana = банан
symbol-grapes = виноград
symbol-strawberry = клубника
symbol-cherries = вишня
symbol-pineapple = ананас
symbol-lemon = лимон
symbol-watermelon = арбуз
symbol-kiwi = киви
symbol-peach = персик
symbol-melon = дыня
symbol-pear = груша
symbol-coconut = кокос
symbol-avocado = авокадо
symbol-corn = кукуруза
symbol-carrot = морковь
symbol-aubergine = баклажан
symbol-broccoli = брокколи

theme-animals = Животные
symbol-dog = собака
symbol-cat = кошка
symbol-frog = лягушка
symbol-fox = лиса
symbol-panda = панда
symbol-pig = свинья
symbol-chicken = курица
symbol-octopus = осьминог
symbol-lion = лев
symbol-cow = корова
symbol-monkey = обезьяна
symbol-unicorn = единорог
symbol-penguin = пингвин
symbol-turtle = черепаха
symbol-bee = пчела
symbol-butterfly = бабочка
symbol-dolphin = дельфин
symbol-owl = сова

theme-food = Еда
symbol-pizza = пицца
symbol-burger = бургер
symbol-fries = картошка фри
symbol-doughnut = пончик
symbol-cookie = печенье
symbol-cake = торт
symbol-ice-cream = мороженое
symbol-cheese = сыр
symbol-hot-dog = хот-дог
symbol-popcorn = попкорн
symbol-sushi = суши
symbol-croissant = круассан
symbol-taco = тако
symbol-egg = яйцо
symbol-pretzel = крендель
symbol-lollipop = леденец
symbol-honey = мёд
symbol-noodles = лапша

theme-nature = Природа
symbol-cactus = кактус
symbol-mushroom = гриб
symbol-sunflower = подсолнух
symbol-wave = волна
symbol-rainbow = радуга
symbol-fire = огонь
symbol-star = звезда
symbol-moon = месяц
symbol-maple-leaf = кленовый лист
symbol-lightning = молния
symbol-tree = ёлка
symbol-rose = роза
symbol-snowman = снеговик
symbol-globe = земной шар
symbol-volcano = вулкан
symbol-clover = клевер
symbol-gem = алмаз
symbol-shell = ракушка

theme-travel = Путешествия
symbol-car = машина
symbol-rocket = ракета
symbol-helicopter = вертолёт
symbol-train = паровоз
symbol-sailing-boat = парусник
symbol-bicycle = велосипед
symbol-tractor = трактор
symbol-balloon = воздушный шарик
symbol-anchor = якорь
symbol-tent = палатка
symbol-flying-saucer = летающая тарелка
symbol-castle = замок
symbol-ambulance = скорая помощь
symbol-scooter = мотороллер
symbol-traffic-light = светофор
symbol-big-wheel = колесо обозрения
symbol-stone-head = каменная голова
symbol-canoe = каноэ

theme-things = Вещи
symbol-guitar = гитара
symbol-drum = барабан
symbol-headphones = наушники
symbol-palette = палитра
symbol-present = подарок
symbol-pumpkin = тыква
symbol-key = ключ
symbol-alarm-clock = будильник
symbol-light-bulb = лампочка
symbol-camera = фотоаппарат
symbol-piano = пианино
symbol-bell = колокольчик
symbol-saxophone = саксофон
symbol-masks = маски
symbol-clapper = хлопушка
symbol-books = книги
symbol-magnet = магнит
symbol-crown = корона

## Для экранных дикторов

aloud-free =
    { $n ->
        [one] { $n } свободное место
        [few] { $n } свободных места
       *[many] { $n } свободных мест
    }
key-delete = Стереть
key-clear = Очистить
key-submit = Отправить попытку

## Только для ввода: синонимы названий эмодзи и слова, которые можно пропустить рядом с попыткой

other-names = 🍎 яблоки, 🍌 бананы, 🍓 клубничка, 🍒 вишни, 🍒 вишенка, 🍒 черешня, 🍍 ананасы, 🍋 лимоны, 🍑 персики, 🍐 груши, 🥕 морковка, 🐶 пёс, 🐶 щенок, 🐱 кот, 🐱 котик, 🐷 поросёнок, 🦊 лис, 🦊 лисичка, 🍔 гамбургер, 🍟 фри, 🍟 картошка, 🥚 яйца, 🍭 конфета, 🌻 подсолнечник, 🌙 луна, 🍁 клён, 🍁 лист, 🌲 ель, 🌲 сосна, 🌍 земля, 🌍 планета, 🌍 глобус, 💎 бриллиант, 🚗 автомобиль, 🚗 авто, 🚂 поезд, 🚲 велик, 🎈 шарик, 🛸 нло, 🚑 скорая, 🛵 скутер, 🛵 мопед, 🎁 подарки, 🔑 ключи, 💡 лампа, 📷 камера, 🎹 рояль, 🔔 колокол, 🎭 маска, 📚 книга
fillers = а быть вариант вот возможно давай догадка думаю и код может мой моя мы наверно наверное ну ок ответ пожалуйста попробую попробуем попытка пробую пусть будет следующая так тогда теперь хм что это я
ordinary-words = ladno figna
