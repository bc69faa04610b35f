"""Mail."""

from __future__ import annotations

import mimetypes
import smtplib
import uuid
from email.message import EmailMessage
from email.utils import formatdate, parseaddr
from typing import Any

from windrow import Fatal, connection_info, task

from ._content import content_of, decode_base64


@task(name="mail", capabilities=["connection:*"])
def send_mail(
    connection: str,
    to: str | list[str],
    subject: str,
    text: Any = "",
    html: str | None = None,
    cc: str | list[str] = "",
    bcc: str | list[str] = "",
    sender: str | None = None,
    attachments: dict[str, Any] | None = None,
) -> dict[str, int]:
    """Sends a mail. Attachments are values by file name: rows become CSV if the name ends with .csv.

    For a binary file, pass {"base64": …}.
    """
    message = EmailMessage()
    sender = sender or _sender(connection)
    domain = parseaddr(sender)[1].rpartition("@")[2]
    message["From"] = sender
    message["Date"] = formatdate()
    message["Message-ID"] = f"<{uuid.uuid4().hex}@{domain}>"
    for header, addresses in (("To", to), ("Cc", cc)):
        if addresses:
            message[header] = ", ".join(_list(addresses))
    message["Subject"] = subject
    message.set_content(text if isinstance(text, str) else content_of("text", text).decode())
    if html is not None:
        message.add_alternative(html, subtype="html")
    for name, value in (attachments or {}).items():
        _attach(message, name, value)
    recipients = [*_list(to), *_list(cc), *_list(bcc)]
    with smtplib.SMTP(connection) as server:
        refused = server.send_message(message, to_addrs=recipients)
    return {"accepted": len(recipients) - len(refused)}


def _list(addresses: str | list[str]) -> list[str]:
    return [part.strip() for part in addresses.split(",") if part.strip()] if isinstance(addresses, str) else addresses


def _attach(message: EmailMessage, name: str, value: Any) -> None:
    media_type, compression = mimetypes.guess_type(name)
    if media_type is None or compression:
        media_type = "application/octet-stream"
    maintype, _, subtype = media_type.partition("/")
    if isinstance(value, dict) and value.keys() == {"base64"}:
        content, params = decode_base64(name, value["base64"]), {}
    else:
        content, params = content_of(name, value), {"charset": "utf-8"}
    message.add_attachment(content, maintype=maintype, subtype=subtype, filename=name, params=params)


def _sender(name: str) -> str:
    info = connection_info(name)
    address = info.extra.get("from_email") or info.login
    if not address or "@" not in address:
        raise Fatal(f"set sender, or from_email in extra of connection {name}")
    return str(address)
