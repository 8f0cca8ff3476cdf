### Nombres de temas y emojis, para lectores de pantalla e intentos escritos.

theme-fruit = Frutas
symbol-apple = manzana
symbol-banana = banana
symbol-grapes = uvas
symbol-strawberry = fresa
symbol-cherries = cerezas
symbol-pineapple = piña
symbol-lemon = limón
symbol-watermelon = sandía
symbol-kiwi = kiwi
symbol-peach = durazno
symbol-melon = melón
symbol-pear = pera
symbol-coconut = coco
symbol-avocado = aguacate
symbol-corn = maíz
symbol-carrot = zanahoria
symbol-aubergine = berenjena
symbol-broccoli = brócoli

theme-animals = Animales
symbol-dog = perro
symbol-cat = gato
symbol-frog = rana
symbol-fox = zorro
symbol-panda = panda
symbol-pig = cerdo
symbol-chicken = gallina
symbol-octopus = pulpo
symbol-lion = león
symbol-cow = vaca
symbol-monkey = mono
symbol-unicorn = unicornio
symbol-penguin = pingüino
symbol-turtle = tortuga
symbol-bee = abeja
symbol-butterfly = mariposa
symbol-dolphin = delfín
symbol-owl = búho

theme-food = Comida
symbol-pizza = pizza
symbol-burger = hamburguesa
symbol-fries = papas fritas
symbol-doughnut = dona
symbol-cookie = galleta
symbol-cake = pastel
symbol-ice-cream = helado
symbol-cheese = queso
symbol-hot-dog = hot dog
symbol-popcorn = palomitas
symbol-sushi = sushi
symbol-croissant = cruasán
symbol-taco = taco
symbol-egg = huevo
symbol-pretzel = pretzel
symbol-lollipop = paleta dulce
symbol-honey = miel
symbol-noodles = fideos

theme-nature = Naturaleza
symbol-cactus = cactus
symbol-mushroom = hongo
symbol-sunflower = girasol
symbol-wave = ola
symbol-rainbow = arcoíris
symbol-fire = fuego
symbol-star = estrella
symbol-moon = luna
symbol-maple-leaf = hoja
symbol-lightning = rayo
symbol-tree = árbol
symbol-rose = rosa
symbol-snowman = muñeco de nieve
symbol-globe = mundo
symbol-volcano = volcán
symbol-clover = trébol
symbol-gem = diamante
symbol-shell = caracola

theme-travel = Viajes
symbol-car = auto
symbol-rocket = cohete
symbol-helicopter = helicóptero
symbol-train = tren
symbol-sailing-boat = velero
symbol-bicycle = bicicleta
symbol-tractor = tractor
symbol-balloon = globo
symbol-anchor = ancla
symbol-tent = carpa
symbol-flying-saucer = ovni
symbol-castle = castillo
symbol-ambulance = ambulancia
symbol-scooter = moto
symbol-traffic-light = semáforo
symbol-big-wheel = noria
symbol-stone-head = moái
symbol-canoe = canoa

theme-things = Objetos
symbol-guitar = guitarra
symbol-drum = tambor
symbol-headphones = auriculares
symbol-palette = paleta
symbol-present = regalo
symbol-pumpkin = calabaza
symbol-key = llave
symbol-alarm-clock = despertador
symbol-light-bulb = bombilla
symbol-camera = cámara
symbol-piano = piano
symbol-bell = campana
symbol-saxophone = saxofón
symbol-masks = máscaras
symbol-clapper = claqueta
symbol-books = libros
symbol-magnet = imán
symbol-crown = corona

## Para lectores de pantalla

aloud-free =
    { $n ->
        [1] un lugar vacío
       *[other] { $n } lugares vacíos
    }
key-delete = Borrar
key-clear = Vaciar
key-submit = Enviar intento

## Solo para la entrada: sinónimos de los nombres y palabras que se ignoran alrededor de un intento

other-names = 🍌 plátano, 🍌 banano, 🍌 guineo, 🍌 cambur, 🍇 uva, 🍓 frutilla, 🍓 fresón, 🍒 cereza, 🍒 guinda, 🍍 ananá, 🍉 patilla, 🍑 melocotón, 🥑 palta, 🌽 maíces, 🌽 elote, 🌽 choclo, 🌽 mazorca, 🥦 brécol, 🐶 perrito, 🐱 gatito, 🐸 sapo, 🐼 oso panda, 🐷 cerdito, 🐷 chancho, 🐷 puerco, 🐷 cochino, 🐷 marrano, 🐔 pollo, 🐔 gallo, 🐵 chango, 🐵 mico, 🦉 lechuza, 🦉 tecolote, 🍟 papas, 🍟 patatas, 🍟 patatas fritas, 🍩 rosquilla, 🍪 galletita, 🎂 tarta, 🎂 torta, 🍦 cono, 🍦 cucurucho, 🌭 perrito caliente, 🌭 perro caliente, 🌭 pancho, 🌭 completo, 🌭 salchicha, 🍿 palomitas de maíz, 🍿 pochoclo, 🍿 cabritas, 🍿 crispetas, 🍿 cotufas, 🍿 canchita, 🍿 pororó, 🥐 medialuna, 🥐 cuernito, 🍭 paleta, 🍭 piruleta, 🍭 chupetín, 🍭 chupete, 🍭 chupeta, 🍜 sopa, 🍜 tallarines, 🌵 cacto, 🍄 seta, 🍄 champiñón, 🌈 arco iris, 🔥 llama, 🍁 hoja de arce, 🍁 arce, ⚡ relámpago, 🌲 pino, 🌲 abeto, ⛄ muñeco, ⛄ muñecos de nieve, ⛄ mono de nieve, 🌍 tierra, 🌍 planeta, 🌍 globo, 🌍 globo terráqueo, 💎 gema, 💎 joya, 🐚 caracol, 🐚 concha, 🚗 coche, 🚗 carro, 🚂 locomotora, ⛵ barco, ⛵ bote, 🚲 bici, ⛺ tienda, ⛺ tienda de campaña, 🛸 platillo, 🛸 platillo volador, 🛸 platillo volante, 🛵 motoneta, 🛵 motocicleta, 🎡 rueda, 🎡 rueda de la fortuna, 🎡 vuelta al mundo, 🗿 estatua, 🛶 piragua, 🥁 batería, 🎧 audífonos, 🎧 cascos, 🎨 pintura, ⏰ reloj, ⏰ alarma, 🎃 zapallo, 💡 foco, 💡 bombillo, 💡 lamparita, 💡 ampolleta, 🎹 teclado, 🎷 saxo, 🎭 máscara, 🎭 teatro, 📚 libro
fillers = ahora bueno código creo digo el entonces es esta este esto favor intento la las los luego mi nuestro pienso podría por probar probemos pruebo puede pues que quizá quizás respuesta sea ser será siguiente tal un una vale vamos veamos vez y yo
# Palabras comunes de cuatro a siete letras distintas de la a a la r. Forman un intento con las letras de las teclas, así que el bot pregunta antes.
ordinary-words = ágil algo bien cabe café capo clan dale debí deja dice dije dime fije flor gané hace hola idea jefa malo peor amigo ánimo bajen calor chela chido chile claro comer debía decía decir dejar dicha dicho dormí fácil fecha ficha fijar firme genio haber hable hablo hacen hacer joder libre linda lindo madre mejor nadie negro noche orden padre perdí piola pobre poder poner primo cálido cambié cambio camino comida compra creído dijera genial grande hambre hombre imagen lógica marido médico mejora mierda nombre perdón pierdo podría rápido recibo región cambien campeón flojera mirando obligar
