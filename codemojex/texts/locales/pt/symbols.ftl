### Theme and emoji names, for screen readers and typed guesses.

theme-fruit = Frutas
symbol-apple = maçã
symbol-banana = banana
symbol-grapes = uva
symbol-strawberry = morango
symbol-cherries = cereja
symbol-pineapple = abacaxi
symbol-lemon = limão
symbol-watermelon = melancia
symbol-kiwi = kiwi
symbol-peach = pêssego
symbol-melon = melão
symbol-pear = pera
symbol-coconut = coco
symbol-avocado = abacate
symbol-corn = milho
symbol-carrot = cenoura
symbol-aubergine = berinjela
symbol-broccoli = brócolis

theme-animals = Animais
symbol-dog = cachorro
symbol-cat = gato
symbol-frog = sapo
symbol-fox = raposa
symbol-panda = panda
symbol-pig = porco
symbol-chicken = galinha
symbol-octopus = polvo
symbol-lion = leão
symbol-cow = vaca
symbol-monkey = macaco
symbol-unicorn = unicórnio
symbol-penguin = pinguim
symbol-turtle = tartaruga
symbol-bee = abelha
symbol-butterfly = borboleta
symbol-dolphin = golfinho
symbol-owl = coruja

theme-food = Comida
symbol-pizza = pizza
symbol-burger = hambúrguer
symbol-fries = batata frita
symbol-doughnut = rosquinha
symbol-cookie = biscoito
symbol-cake = bolo
symbol-ice-cream = sorvete
symbol-cheese = queijo
symbol-hot-dog = cachorro-quente
symbol-popcorn = pipoca
symbol-sushi = sushi
symbol-croissant = croissant
symbol-taco = taco
symbol-egg = ovo
symbol-pretzel = pretzel
symbol-lollipop = pirulito
symbol-honey = mel
symbol-noodles = macarrão

theme-nature = Natureza
symbol-cactus = cacto
symbol-mushroom = cogumelo
symbol-sunflower = girassol
symbol-wave = onda
symbol-rainbow = arco-íris
symbol-fire = fogo
symbol-star = estrela
symbol-moon = lua
symbol-maple-leaf = folha
symbol-lightning = raio
symbol-tree = árvore
symbol-rose = rosa
symbol-snowman = boneco de neve
symbol-globe = Terra
symbol-volcano = vulcão
symbol-clover = trevo
symbol-gem = diamante
symbol-shell = concha

theme-travel = Viagem
symbol-car = carro
symbol-rocket = foguete
symbol-helicopter = helicóptero
symbol-train = trem
symbol-sailing-boat = barco
symbol-bicycle = bicicleta
symbol-tractor = trator
symbol-balloon = balão
symbol-anchor = âncora
symbol-tent = barraca
symbol-flying-saucer = disco voador
symbol-castle = castelo
symbol-ambulance = ambulância
symbol-scooter = moto
symbol-traffic-light = semáforo
symbol-big-wheel = roda-gigante
symbol-stone-head = moai
symbol-canoe = canoa

theme-things = Objetos
symbol-guitar = guitarra
symbol-drum = tambor
symbol-headphones = fone
symbol-palette = paleta
symbol-present = presente
symbol-pumpkin = abóbora
symbol-key = chave
symbol-alarm-clock = despertador
symbol-light-bulb = lâmpada
symbol-camera = câmera
symbol-piano = piano
symbol-bell = sino
symbol-saxophone = saxofone
symbol-masks = máscaras
symbol-clapper = claquete
symbol-books = livros
symbol-magnet = ímã
symbol-crown = coroa

## For screen readers

aloud-free =
    { $n ->
        [1] uma posição vazia
       *[other] { $n } posições vazias
    }
key-delete = Apagar
key-clear = Limpar
key-submit = Enviar palpite

## Input only: synonyms for emoji names, and filler words to ignore around a guess

other-names = 🍍 ananás, 🍋 limões, 🍈 melões, 🌽 espiga, 🥦 brócolos, 🐶 cão, 🐶 cães, 🐶 cachorrinho, 🐱 gata, 🐱 gatinho, 🐸 perereca, 🐷 porquinho, 🐔 galo, 🐔 frango, 🦁 leões, 🐮 boi, 🐵 mico, 🐧 pinguins, 🐢 jabuti, 🍔 sanduíche, 🍟 batata, 🍟 batatas fritas, 🍟 fritas, 🍪 bolacha, 🍦 casquinha, 🍦 gelado, 🌭 cachorros-quentes, 🌭 dogão, 🍭 chupa-chupa, 🍜 lámen, 🍜 miojo, 🍜 macarrões, 🌻 girassóis, 🔥 chama, 🍁 folha de bordo, ⚡ relâmpago, 🌲 pinheiro, ⛄ boneco, ⛄ bonecos de neve, 🌍 mundo, 🌍 planeta, 🌍 globo, 🌋 vulcões, 💎 joia, 🚗 automóvel, 🚂 trens, 🚂 locomotiva, 🚂 comboio, ⛵ veleiro, 🎈 balões, 🎈 bexiga, ⛺ tenda, 🛸 discos voadores, 🛸 óvni, 🛸 nave, 🛵 lambreta, 🛵 motoneta, 🚦 sinal, 🚦 farol, 🚦 sinaleira, 🎡 rodas-gigantes, 🗿 estátua, 🛶 caiaque, 🎸 violão, 🎸 violões, 🥁 bateria, 🎧 fone de ouvido, 🎧 fones de ouvido, 🎨 tinta, 🎃 jerimum, 🎃 moranga, ⏰ relógio, 📷 câmara, 📷 máquina fotográfica, 🎹 teclado, 🎭 máscara, 📚 livro
# "e" also covers "é". It is the only one-letter filler, because each one hides a key letter.
fillers = acho agora aí aqui bom chute chuto código de depois deve e então esse essa este eu favor isso meu minha nosso palpite pode por próximo que resposta seja ser será talvez tentar tentativa tento um uma vai vamos vou
# Everyday words of four to seven different letters from a to r. They spell a guess in key letters, so the bot asks first.
ordinary-words = acho agir algo alho amei amor bela belo bica bife boca bode boia bola bora cabe cabo cade cafe cedo cego chao coma dela dica diga digo doce doer fale falo feia feio fica fico fila fome fora frio galo gelo hoje hora joga joia lado leia liga mano medo meia meio mole nome obra olha onde pago pega pego pela pelo pena pior pode rola achei amigo bacon bicho briga calmo campo cerol chega chego cheia cheio claro clima comer credo dorme droga falei falho fecha fecho ficar filha filho filme final folga forma horda ideal jogam jogar limpo linda lindo longe magro maior menor olhei ordem pegar perdi poder porem prego prima primo acorde brinca chefia cinema comida compra demora lembra lembro ligado logica melhor perdao rapido fechado
