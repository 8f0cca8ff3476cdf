### Что показывают друзьям, и один код на двоих.

share-button = 💌 Поделиться
share-send = Отправить другу
share-picture = Картинкой
share-words = Словами
share-game = Codemojex, { $places } эмодзи из { $keys }: { $result }
share-cracked =
    { $n ->
        [1] Код взломан с первой попытки!
        [one] Код взломан за { $n } попытку из { $limit }.
        [few] Код взломан за { $n } попытки из { $limit }.
       *[many] Код взломан за { $n } попыток из { $limit }.
    }
share-missed = Код не взломан, попыток было { $limit }.
share-challenge = ⚔️ Тот же код. Справишься лучше?
share-play = Взломай код из эмодзи:
share-daily = 📅 Головоломка дня, одна на всех:
offer-game = Вызов: код моей последней игры
offer-daily = Моя головоломка дня
offer-puzzle = Головоломка дня
offer-puzzle-what = Один код на всех
offer-accept = Играть этот же код
offer-play = Играть
refused-nothing-to-share = Этой игрой поделиться нельзя: она не твоя. /share без слов покажет твою последнюю.
share = Codemojex № { $number } · { $result }
share-streak = 🔥 { $n }
share-hints =
    { $n ->
        [one] ({ $n } подсказка)
        [few] ({ $n } подсказки)
       *[many] ({ $n } подсказок)
    }
share-not-yet = Делиться пока нечем. Сыграй в загадку дня: /daily
