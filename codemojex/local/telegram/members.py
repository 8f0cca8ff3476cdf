"""Bot API objects for chat membership, and the placeholder users that Telegram reports as senders."""

from __future__ import annotations

from typing import Any

from codemojex.local.telegram.chats import Chat, Status
from codemojex.local.telegram.model import Raw

ANONYMOUS_ADMIN_USER: Raw = {
    "id": 1087968824,
    "is_bot": True,
    "first_name": "Group",
    "username": "GroupAnonymousBot",
}
"""The sender of an anonymous admin's messages."""
CHANNEL_USER: Raw = {"id": 136817688, "is_bot": True, "first_name": "Channel", "username": "Channel_Bot"}
"""The sender of messages that people send on behalf of a channel."""
TELEGRAM_USER: Raw = {"id": 777000, "is_bot": False, "first_name": "Telegram"}
"""The sender of posts forwarded from a linked channel."""

_ADMIN_RIGHTS = (
    "can_manage_chat",
    "can_delete_messages",
    "can_manage_video_chats",
    "can_restrict_members",
    "can_change_info",
    "can_invite_users",
    "can_post_stories",
    "can_edit_stories",
    "can_delete_stories",
    "can_send_welcome_messages",
)
_ADMIN_RIGHTS_BY_CHAT_TYPE = {
    "group": ("can_pin_messages",),
    "supergroup": ("can_pin_messages", "can_manage_topics"),
    "channel": ("can_post_messages", "can_edit_messages"),
}
_WITHHELD_PERMISSIONS = (
    "can_send_audios",
    "can_send_documents",
    "can_send_photos",
    "can_send_videos",
    "can_send_video_notes",
    "can_send_voice_notes",
    "can_send_polls",
    "can_send_other_messages",
    "can_add_web_page_previews",
    "can_react_to_messages",
    "can_edit_tag",
    "can_change_info",
    "can_invite_users",
    "can_pin_messages",
    "can_manage_topics",
)


def chat_member(chat: Chat, user: Raw, status: Status) -> Raw:
    """Build the ChatMember object for a user."""
    member: Raw = {"user": user, "status": status.value}
    if status is Status.CREATOR:
        member["is_anonymous"] = False
    elif status is Status.ADMINISTRATOR:
        rights: dict[str, Any] = dict.fromkeys(
            (*_ADMIN_RIGHTS, *_ADMIN_RIGHTS_BY_CHAT_TYPE.get(chat.kind, ())), True
        )
        member |= {"can_be_edited": False, "is_anonymous": False, "can_promote_members": False, **rights}
    elif status is Status.RESTRICTED:
        member |= {"is_member": True, "can_send_messages": True, "until_date": 0}
        member |= dict.fromkeys(_WITHHELD_PERMISSIONS, False)
    elif status is Status.KICKED:
        member["until_date"] = 0
    return member


def chat_member_updated(chat: Chat, actor: Raw, date: int, old_member: Raw, new_member: Raw) -> Raw:
    """Build the ChatMemberUpdated object for a change of membership made by the user ``actor``."""
    return {
        "chat": chat.raw,
        "from": actor,
        "date": date,
        "old_chat_member": old_member,
        "new_chat_member": new_member,
    }
