### Theme and emoji names, for screen readers and typed guesses.
### An emoji has one name of up to three words, which must not name another emoji of its theme in any language.
### Players may leave out accents. Names and fillers are read in the chat's language, the sender's, English, and the
### languages with another alphabet.

theme-fruit = Fruit
symbol-apple = apple
symbol-banana = banana
symbol-grapes = grapes
symbol-strawberry = strawberry
symbol-cherries = cherries
symbol-pineapple = pineapple
symbol-lemon = lemon
symbol-watermelon = watermelon
symbol-kiwi = kiwi
symbol-peach = peach
symbol-melon = melon
symbol-pear = pear
symbol-coconut = coconut
symbol-avocado = avocado
symbol-corn = corn
symbol-carrot = carrot
symbol-aubergine = aubergine
symbol-broccoli = broccoli

theme-animals = Animals
symbol-dog = dog
symbol-cat = cat
symbol-frog = frog
symbol-fox = fox
symbol-panda = panda
symbol-pig = pig
symbol-chicken = chicken
symbol-octopus = octopus
symbol-lion = lion
symbol-cow = cow
symbol-monkey = monkey
symbol-unicorn = unicorn
symbol-penguin = penguin
symbol-turtle = turtle
symbol-bee = bee
symbol-butterfly = butterfly
symbol-dolphin = dolphin
symbol-owl = owl

theme-food = Food
symbol-pizza = pizza
symbol-burger = burger
symbol-fries = fries
symbol-doughnut = doughnut
symbol-cookie = cookie
symbol-cake = cake
symbol-ice-cream = ice cream
symbol-cheese = cheese
symbol-hot-dog = hot dog
symbol-popcorn = popcorn
symbol-sushi = sushi
symbol-croissant = croissant
symbol-taco = taco
symbol-egg = egg
symbol-pretzel = pretzel
symbol-lollipop = lollipop
symbol-honey = honey
symbol-noodles = noodles

theme-nature = Nature
symbol-cactus = cactus
symbol-mushroom = mushroom
symbol-sunflower = sunflower
symbol-wave = wave
symbol-rainbow = rainbow
symbol-fire = fire
symbol-star = star
symbol-moon = moon
symbol-maple-leaf = maple leaf
symbol-lightning = lightning
symbol-tree = tree
symbol-rose = rose
symbol-snowman = snowman
symbol-globe = globe
symbol-volcano = volcano
symbol-clover = clover
symbol-gem = gem
symbol-shell = shell

theme-travel = Travel
symbol-car = car
symbol-rocket = rocket
symbol-helicopter = helicopter
symbol-train = train
symbol-sailing-boat = sailing boat
symbol-bicycle = bicycle
symbol-tractor = tractor
symbol-balloon = balloon
symbol-anchor = anchor
symbol-tent = tent
symbol-flying-saucer = flying saucer
symbol-castle = castle
symbol-ambulance = ambulance
symbol-scooter = scooter
symbol-traffic-light = traffic light
symbol-big-wheel = big wheel
symbol-stone-head = stone head
symbol-canoe = canoe

theme-things = Things
symbol-guitar = guitar
symbol-drum = drum
symbol-headphones = headphones
symbol-palette = palette
symbol-present = present
symbol-pumpkin = pumpkin
symbol-key = key
symbol-alarm-clock = alarm clock
symbol-light-bulb = light bulb
symbol-camera = camera
symbol-piano = piano
symbol-bell = bell
symbol-saxophone = saxophone
symbol-masks = masks
symbol-clapper = clapper
symbol-books = books
symbol-magnet = magnet
symbol-crown = crown

## For screen readers

aloud-free =
    { $n ->
        [1] one empty spot
       *[other] { $n } empty spots
    }
key-delete = Delete
key-clear = Clear
key-submit = Send guess

## Input only: synonyms for emoji names, and filler words to ignore around a guess

# Regional names, and plurals that do not just add -s or -es.
other-names = 🍒 cherry, 🍉 melon, 🍆 eggplant, 🌽 maize, 🌽 sweetcorn, 🐶 puppy, 🐱 kitty, 🐱 kitten, 🐔 hen, 🐷 piggy, 🐢 tortoise, 🍔 hamburger, 🍟 chips, 🍟 french fries, 🍩 donut, 🍪 biscuit, 🍦 icecream, 🍜 ramen, 🌲 pine, 🌲 fir, 🔥 flame, ⚡ bolt, 🌍 earth, 🌍 world, 🍁 leaf, 💎 diamond, 🍀 shamrock, 🚗 auto, 🚲 bike, 🚂 locomotive, ⛵ sailboat, ⛵ boat, 🛸 ufo, 🎡 ferris wheel, 🗿 moai, 🛶 kayak, 🎁 gift, ⏰ clock, 💡 bulb, 💡 lamp, 🎷 sax, 🎭 mask, 📚 book
fillers = a about an and answer be code could getting go going guess here here's hey hmm how i i'm is it it's its let's lets maybe must my next now ok okay our perhaps please probably say should so that's the then think this try trying um we well what with
# Everyday words of four to seven different letters from a to r. They spell a guess in key letters, so the bot asks first.
# Do not translate them. List the words of your own language, such as "chega" in Portuguese.
ordinary-words = able bead bike cafe cake calf chef deaf each face fade head help hide home idea jail lake lead leaf life like line beach being black blind bring child climb clean doing field flick frame phone backed baking behind bleach bridge broken candle chance change coding dancer danger domain dragon fickle finger french friend frozen garden german hacked hiking income iphone jacked joking making marine mobile online orange pencil pigeon planer poland prince region remain
