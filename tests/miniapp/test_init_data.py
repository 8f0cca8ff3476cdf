"""The signature of initData, against published examples and against aiogram's validator."""

from __future__ import annotations

from urllib.parse import parse_qsl, quote, urlencode

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from codemojex.local.telegram.init_data import sign
from codemojex.miniapp.init_data import secret_key, verified_fields

TOKEN = "123:TEST"

# The worked examples in the documentation of Telegram-Mini-Apps/telegram-apps, with the key of each.
_USER = (
    '{"id":279058397,"first_name":"Vladislav","last_name":"Kibenko","username":"vdkfrost","language_code":'
)
PUBLISHED = {
    "a5c609aa52f63cb5e6d8ceb6e4138726ea82bbc36bb786d64482d445ea38ee5f": {
        "query_id": "AAHdF6IQAAAAAN0XohDhrOrc",
        "user": _USER + '"ru","is_premium":true}',
        "auth_date": "1662771648",
        "hash": "c501b71e775f74ce10e377dea85a7ea24ecd640b223ea86dfe453e0eaed2e2b2",
    },
    "aa492a44bdf019c759defb1698c1d77690189973945491a756051cdc1207a449": {
        "user": _USER + '"en","is_premium":true,"allows_write_to_pm":true}',
        "chat_instance": "-3788475317572404878",
        "chat_type": "private",
        "auth_date": "1709144340",
        "hash": "371697738012ebd26a111ace4aff23ee265596cd64026c8c3677956a85ca1827",
    },
}

# aiogram drops blank values. We refuse a line break, and "=" in a name, because they make the signed text ambiguous.
_characters = st.characters(codec="utf-8", exclude_characters="\n")
_names = st.text("abz09_-", min_size=1, max_size=4)
_fields = st.dictionaries(_names, st.text(_characters, min_size=1, max_size=8), max_size=5)


@pytest.mark.parametrize("key", PUBLISHED, ids=lambda key: key[:8])
def test_a_published_example_verifies_until_any_field_changes(key):
    fields, key = PUBLISHED[key], bytes.fromhex(key)

    assert verified_fields(urlencode(fields, quote_via=quote), key) | {"hash": fields["hash"]} == fields
    for name, value in fields.items():
        assert verified_fields(urlencode(fields | {name: value + "0"}), key) is None


@pytest.mark.slow
@pytest.mark.usefixtures("aiogram")
def test_aiogram_accepts_and_rejects_the_same_init_data():
    from aiogram.utils.web_app import check_webapp_signature

    @settings(max_examples=200, derandomize=True, deadline=None)
    @given(_fields, st.sampled_from([TOKEN, "124:TEST"]), st.data())
    def agree(fields, token, data):
        pairs = data.draw(st.permutations(parse_qsl(sign(token, {"id": 1}, auth_date=1, **fields))))
        edited = data.draw(st.sampled_from([pairs, pairs[1:], [(pairs[0][0], "other"), *pairs[1:]]]))
        init_data = urlencode(edited)
        verified = verified_fields(init_data, secret_key(TOKEN)) is not None
        assert verified == check_webapp_signature(TOKEN, init_data) == (token == TOKEN and edited == pairs)

    agree()


def test_moving_part_of_a_value_into_its_field_name_invalidates_the_signature():
    signed = sign(TOKEN, {"id": 1}, auth_date=1, start_param="a=b")
    moved = signed.replace("start_param=a%3Db", "start_param%3Da=b")

    assert moved != signed
    assert verified_fields(signed, secret_key(TOKEN))["start_param"] == "a=b"
    assert verified_fields(moved, secret_key(TOKEN)) is None
