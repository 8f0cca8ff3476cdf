"""Store uploaded files in memory, and parse the request parameters that refer to them."""

from __future__ import annotations

import mimetypes
import secrets
from dataclasses import dataclass
from typing import Any

from codemojex.local.telegram.model import Raw
from codemojex.local.telegram.parameters import json_value
from codemojex.local.telegram.refusals import bad_request, not_modelled

MAX_BYTES = 50_000_000
"""The Bot API's size limit for uploads."""


@dataclass(frozen=True, slots=True)
class Upload:
    """A file that was uploaded with a Bot API request."""

    name: str
    mime: str
    content: bytes

    def __repr__(self) -> str:
        return f"<file {self.name!r}, {self.mime}, {len(self.content)} bytes>"


MAX_PHOTO_BYTES = 10_000_000
_MAX_WIDTH_PLUS_HEIGHT, _MAX_ASPECT_RATIO = 10_000, 20
_PNG_SIGNATURE = b"\x89PNG\r\n\x1a\n"


class Files:
    """Uploaded files, by file id."""

    def __init__(self) -> None:
        self._files_by_id: dict[str, tuple[Upload, Raw]] = {}

    def document(self, source: Upload | str) -> Raw:
        """Return the Document object for a new upload, or for the file id of an earlier one."""
        if isinstance(source, str):
            return self._lookup(source, "file_name")
        return self._store(source, "BQAC", {"file_name": source.name, "mime_type": source.mime})

    def photo(self, source: Upload | str) -> list[Raw]:
        """Return the PhotoSize objects for a new upload or a file id. The simulator produces only one size.

        Raises:
            Refusal: 400: the file is not an image, or its size or dimensions are outside Telegram's limits.
        """
        if isinstance(source, str):
            return [self._lookup(source, "width")]
        if len(source.content) > MAX_PHOTO_BYTES:
            raise bad_request("file is too big")
        width, height = _png_size(source)
        sides = sorted((width, height))
        if sum(sides) > _MAX_WIDTH_PLUS_HEIGHT or sides[1] > _MAX_ASPECT_RATIO * sides[0]:
            raise bad_request("PHOTO_INVALID_DIMENSIONS")
        return [self._store(source, "AgAC", {"width": width, "height": height})]

    def __contains__(self, file_id: object) -> bool:
        return file_id in self._files_by_id

    def __getitem__(self, file_id: str) -> Upload:
        return self._files_by_id[file_id][0]

    def _store(self, upload: Upload, id_prefix: str, attributes: Raw) -> Raw:
        if not upload.content:
            raise bad_request("file must be non-empty")
        file_object: Raw = {
            **attributes,
            "file_id": f"{id_prefix}{secrets.token_urlsafe(40)}",
            "file_unique_id": f"AgAD{secrets.token_urlsafe(8)}",
            "file_size": len(upload.content),
        }
        self._files_by_id[file_object["file_id"]] = upload, file_object
        return file_object

    def _lookup(self, file_id: str, required_field: str) -> Raw:
        if "://" in file_id:
            raise not_modelled("files by URL")
        if file_id not in self._files_by_id:
            raise bad_request("wrong file identifier/HTTP URL specified")
        file_object = self._files_by_id[file_id][1]
        if required_field not in file_object:
            raise bad_request("type of file mismatch")
        return file_object


def _png_size(upload: Upload) -> tuple[int, int]:
    """Return the width and height of a PNG image."""
    head = upload.content[:24]
    if not head.startswith(_PNG_SIGNATURE) or len(head) < 24:
        if upload.content[:3] == b"\xff\xd8\xff":
            raise not_modelled("pictures other than PNG")
        raise bad_request("IMAGE_PROCESS_FAILED")
    return int.from_bytes(head[16:20]), int.from_bytes(head[20:24])


def make_upload(name: str, mime: str | None, content: bytes) -> Upload:
    """Create an `Upload`. As in Telegram, the MIME type is guessed from the name if the client gives none."""
    guessed_type = mimetypes.guess_type(name)[0]
    mime_type = mime if mime and mime != "application/octet-stream" else guessed_type
    return Upload(name, mime_type or "application/octet-stream", content)


def resolve_attachments(params: Raw) -> Raw:
    """Return the parameters with each ``attach://name`` replaced by the file uploaded under that name.

    The ``media`` parameter is a JSON object, and its ``attach://`` reference is in the nested ``media`` field.
    """
    resolved_params = dict(params)
    for name, value in params.items():
        if not isinstance(value, str):
            continue
        if value.startswith("attach://"):
            resolved_params[name] = _pop_attachment(resolved_params, params, value)
        elif name == "media" and "attach://" in value:
            media = json_value(name, value)
            if isinstance(media, dict) and str(media.get("media")).startswith("attach://"):
                resolved_params[name] = {
                    **media,
                    "media": _pop_attachment(resolved_params, params, media["media"]),
                }
    return resolved_params


def _pop_attachment(resolved_params: Raw, params: Raw, address: str) -> Upload:
    attachment_name = address.removeprefix("attach://")
    upload = params.get(attachment_name)
    if not isinstance(upload, Upload):
        raise bad_request(f'there is no file "{attachment_name}" in the request')
    resolved_params.pop(attachment_name, None)
    return upload


def file(name: str, value: Any) -> Upload | str:
    """Parse a parameter that is an upload or a file id."""
    if isinstance(value, Upload | str):
        return value
    raise bad_request(f"{name} must be a file or a String")
