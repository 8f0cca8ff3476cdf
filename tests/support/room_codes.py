"""Ways in which players paste one room code. The chat and the Mini App's page must understand each of them."""

from __future__ import annotations

CODE = "E8HKU3"
PASTED = (
    "E8HKU3",
    " e8hku3\n",
    "E8HKU3.",
    "E8H KU3",
    "e8h-ku3!",
    "E8 HK U3",
    "E8H\u00a0KU3",
    "\u2068E8HKU3\u2069",
    "«E8HKU3»",
    "¡E8HKU3! 🎉",
    "Your room: E8HKU3, thanks",
    "code: E8H KU3",
    "CODE: E8H-KU3",
    "Come at 7pm, the code is E8 HK U3, thanks",
    "Код комнаты: E8H KU3",
    "(https://t.me/game22_bot?start=r_E8HKU3).",
    "https://t.me/game22_bot?startapp=r_E8HKU3 Race me to crack a secret emoji code!",
)

# One code in seven has no digit.
LETTER_CODE = "VNSTBK"
PASTED_LETTERS = ("vnstbk", "code: VNSTBK", "thanks, the code is VNS TBK!", "at 5pm VNS TBK")
