"""The emoji themes. Each has eighteen symbols, the most distinctive first, and a level uses the first few or all.

Every symbol is one code point with default emoji presentation, from Emoji version 11 or older. None is one of the six
that Telegram animates as dice, or is easily confused with another in its theme. ``tests/game/test_keyboards.py`` checks
this.
"""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType

Pairs = tuple[tuple[str, str], ...]

_FRUIT: Pairs = (
    ("🍎", "apple"),
    ("🍌", "banana"),
    ("🍇", "grapes"),
    ("🍓", "strawberry"),
    ("🍒", "cherries"),
    ("🍍", "pineapple"),
    ("🍋", "lemon"),
    ("🍉", "watermelon"),
    ("🥝", "kiwi"),
    ("🍑", "peach"),
    ("🍈", "melon"),
    ("🍐", "pear"),
    ("🥥", "coconut"),
    ("🥑", "avocado"),
    ("🌽", "corn"),
    ("🥕", "carrot"),
    ("🍆", "aubergine"),
    ("🥦", "broccoli"),
)

_ANIMALS: Pairs = (
    ("🐶", "dog"),
    ("🐱", "cat"),
    ("🐸", "frog"),
    ("🦊", "fox"),
    ("🐼", "panda"),
    ("🐷", "pig"),
    ("🐔", "chicken"),
    ("🐙", "octopus"),
    ("🦁", "lion"),
    ("🐮", "cow"),
    ("🐵", "monkey"),
    ("🦄", "unicorn"),
    ("🐧", "penguin"),
    ("🐢", "turtle"),
    ("🐝", "bee"),
    ("🦋", "butterfly"),
    ("🐬", "dolphin"),
    ("🦉", "owl"),
)

_FOOD: Pairs = (
    ("🍕", "pizza"),
    ("🍔", "burger"),
    ("🍟", "fries"),
    ("🍩", "doughnut"),
    ("🍪", "cookie"),
    ("🎂", "cake"),
    ("🍦", "ice cream"),
    ("🧀", "cheese"),
    ("🌭", "hot dog"),
    ("🍿", "popcorn"),
    ("🍣", "sushi"),
    ("🥐", "croissant"),
    ("🌮", "taco"),
    ("🥚", "egg"),
    ("🥨", "pretzel"),
    ("🍭", "lollipop"),
    ("🍯", "honey"),
    ("🍜", "noodles"),
)

_NATURE: Pairs = (
    ("🌵", "cactus"),
    ("🍄", "mushroom"),
    ("🌻", "sunflower"),
    ("🌊", "wave"),
    ("🌈", "rainbow"),
    ("🔥", "fire"),
    ("⭐", "star"),
    ("🌙", "moon"),
    ("🍁", "maple leaf"),
    ("⚡", "lightning"),
    ("🌲", "tree"),
    ("🌹", "rose"),
    ("⛄", "snowman"),
    ("🌍", "globe"),
    ("🌋", "volcano"),
    ("🍀", "clover"),
    ("💎", "gem"),
    ("🐚", "shell"),
)

_TRAVEL: Pairs = (
    ("🚗", "car"),
    ("🚀", "rocket"),
    ("🚁", "helicopter"),
    ("🚂", "train"),
    ("⛵", "sailing boat"),
    ("🚲", "bicycle"),
    ("🚜", "tractor"),
    ("🎈", "balloon"),
    ("⚓", "anchor"),
    ("⛺", "tent"),
    ("🛸", "flying saucer"),
    ("🏰", "castle"),
    ("🚑", "ambulance"),
    ("🛵", "scooter"),
    ("🚦", "traffic light"),
    ("🎡", "big wheel"),
    ("🗿", "stone head"),
    ("🛶", "canoe"),
)

_THINGS: Pairs = (
    ("🎸", "guitar"),
    ("🥁", "drum"),
    ("🎧", "headphones"),
    ("🎨", "palette"),
    ("🎁", "present"),
    ("🎃", "pumpkin"),
    ("🔑", "key"),
    ("⏰", "alarm clock"),
    ("💡", "light bulb"),
    ("📷", "camera"),
    ("🎹", "piano"),
    ("🔔", "bell"),
    ("🎷", "saxophone"),
    ("🎭", "masks"),
    ("🎬", "clapper"),
    ("📚", "books"),
    ("🧲", "magnet"),
    ("👑", "crown"),
)

THEMES: Mapping[str, tuple[str, Pairs]] = MappingProxyType(
    {
        "fruit": ("Fruit", _FRUIT),
        "animals": ("Animals", _ANIMALS),
        "food": ("Food", _FOOD),
        "nature": ("Nature", _NATURE),
        "travel": ("Travel", _TRAVEL),
        "things": ("Things", _THINGS),
    }
)
