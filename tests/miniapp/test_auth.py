"""The validation of initData."""

from __future__ import annotations

import hmac
from datetime import UTC, datetime, timedelta
from urllib.parse import parse_qsl, quote, urlencode

import pytest

from codemojex.local.telegram.init_data import sign
from codemojex.miniapp.auth import INIT_DATA_LIFETIME, MAX_BYTES, MAX_CLOCK_SKEW, Authenticator, Launch
from codemojex.miniapp.errors import ApiError
from codemojex.play.people.players import Person

TOKEN = "123:TEST"
SIGNED_AT = 1_700_000_000
ADA = {"id": 1, "first_name": "Ada"}
VALID = sign(TOKEN, ADA, auth_date=SIGNED_AT, start_param="daily")


def authenticate(header: str | None, age: timedelta = timedelta(0)) -> Launch:
    return Authenticator(TOKEN, lambda: datetime.fromtimestamp(SIGNED_AT, UTC) + age).authenticate(header)


def reason(header: str | None, age: timedelta = timedelta(0)) -> str:
    with pytest.raises(ApiError) as raised:
        authenticate(header, age)
    assert raised.value.__context__ is None, "a parser's exception may quote the launch data"
    return raised.value.reason


def signed(user: dict, **fields: str) -> str:
    return f"tma {sign(TOKEN, user, auth_date=SIGNED_AT, **fields)}"


def signed_verbatim(*lines: str) -> str:
    """Sign sorted ``key=value`` lines that `sign` would not produce."""
    lines = (f"auth_date={SIGNED_AT}", *lines)
    key = hmac.digest(b"WebAppData", TOKEN.encode(), "sha256")
    digest = hmac.digest(key, "\n".join(lines).encode(), "sha256")
    return f"tma {'&'.join(quote(line, safe='=') for line in lines)}&hash={digest.hex()}"


def test_known_launch_data_vector_is_url_decoded_exactly_once():
    launch = authenticate(
        "tma auth_date=1700000000&signature=x&user=%7B%22id%22%3A1%2C%22first_name%22%3A%22A%2B%26%2522%22%7D"
        "&hash=eacc97660fda9e735b8775f748af8a68ba2f7eb371e62cf70b7583f4833393af"
    )
    assert (launch.person, launch.start_param, launch.reachable) == (Person(1, "A+&%22"), "", False)


def test_blank_and_unknown_fields_are_accepted():
    user = ADA | {"last_name": "", "language_code": "ru", "allows_write_to_pm": True, "new": [1]}
    launch = authenticate(signed(user, start_param="c_X", blank="", future="1").replace("tma", "TMA", 1))
    assert launch.person == Person(1, "Ada", language="ru")
    assert (launch.start_param, launch.reachable) == ("c_X", True)


def test_launch_data_is_valid_from_just_before_its_date_until_its_lifetime_ends():
    header, second = f"tma {VALID}", timedelta(seconds=1)
    assert (
        authenticate(header, -MAX_CLOCK_SKEW).expires_at
        == datetime.fromtimestamp(SIGNED_AT, UTC) + INIT_DATA_LIFETIME
    )
    assert authenticate(header, INIT_DATA_LIFETIME).person.id == 1
    assert reason(header, INIT_DATA_LIFETIME + second) == "auth_expired"
    assert reason(header, -MAX_CLOCK_SKEW - second) == "auth_invalid"


def test_authenticate_rejects_tampered_or_expired_launch_data_after_a_cache_hit():
    now = datetime.fromtimestamp(SIGNED_AT, UTC)
    authenticator = Authenticator(TOKEN, lambda: now)
    assert authenticator.authenticate(f"tma {VALID}") is authenticator.authenticate(f"tma {VALID}")

    with pytest.raises(ApiError, match="auth_invalid"):
        authenticator.authenticate(f"tma {VALID.replace('Ada', 'Eve')}")
    now += INIT_DATA_LIFETIME + timedelta(seconds=1)
    with pytest.raises(ApiError, match="auth_expired"):
        authenticator.authenticate(f"tma {VALID}")


def test_old_forged_data_is_invalid_rather_than_expired():
    assert reason(f"tma {VALID.replace('Ada', 'Eve')}", 2 * INIT_DATA_LIFETIME) == "auth_invalid"


def test_a_header_without_launch_data_counts_as_missing():
    assert {reason(header) for header in (None, "", "tma", "tma  ", f"Bearer {VALID}")} == {"auth_missing"}


def test_an_oversized_header_is_not_parsed():
    assert reason(signed(ADA, padding="x" * MAX_BYTES)) == "headers_too_large"


MALFORMED = {
    "duplicate key": f"{VALID}&start_param=daily",
    "added key": f"{VALID}&chat_type=group",
    "another bot": sign("124:TEST", ADA, auth_date=SIGNED_AT),
    "no hash": urlencode([pair for pair in parse_qsl(VALID) if pair[0] != "hash"]),
    "not a query": "%%%",
    "undecodable bytes": f"{VALID}&x=\udcff",
    "deep JSON": f"user={'[' * 8_000}",
    "long number": "user=" + quote('{"id":') + "9" * 5_000 + quote("}"),
    "last date": sign(TOKEN, ADA, auth_date=253_402_300_799),
    "impossible date": sign(TOKEN, ADA, auth_date=10**18),
    # This has the same lines, and so the same hash, as data with two separate fields.
    "merged fields": sign(TOKEN, ADA, auth_date=SIGNED_AT, start_param="daily\nstart_zzz=1"),
}


@pytest.mark.parametrize("case", MALFORMED)
def test_malformed_launch_data_is_invalid(case):
    assert reason(f"tma {MALFORMED[case]}") == "auth_invalid"


def test_launch_data_without_a_user_is_invalid():
    assert reason(signed_verbatim()) == "auth_invalid"


def test_launch_data_for_bots_and_impossible_users_is_invalid():
    changes = [{"id": id} for id in (0, -100, 2**53, 2**64, "1", 1.0, True, None)]
    changes += [{"is_bot": True}, {"first_name": 7}]
    assert {reason(signed(ADA | change)) for change in changes} == {"auth_invalid"}


def test_names_are_sanitized_for_storage():
    user = '{"id":1,"first_name":"A\\u0000\\ud800🍎","last_name":7,"language_code":["ru"]}'
    launch = authenticate(signed_verbatim(f"user={user}"))
    assert launch.person == Person(1, "A\ufffd\ufffd🍎")
