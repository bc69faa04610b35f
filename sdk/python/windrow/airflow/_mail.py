"""``airflow.utils.email``, and the mails about failures. They go through the connection ``smtp_default``."""

from __future__ import annotations

import html
import os
import re
from typing import Any

from ._connections import Connection
from ._settings import conf


def get_email_address_list(addresses: Any) -> list[str]:
    return re.split(r"\s*[,;]\s*", addresses.strip()) if isinstance(addresses, str) else list(addresses or ())


def build_mime_message(
    mail_from: str | None,
    to: Any,
    subject: str,
    html_content: str,
    files: Any = None,
    cc: Any = None,
    bcc: Any = None,
    mime_subtype: str = "mixed",
    mime_charset: str = "utf-8",
    custom_headers: dict[str, Any] | None = None,
) -> tuple[Any, list[str]]:
    """Returns a message, and all its recipients."""
    from email.mime.application import MIMEApplication
    from email.mime.multipart import MIMEMultipart
    from email.mime.text import MIMEText
    from email.utils import formatdate

    to, cc, bcc = map(get_email_address_list, (to, cc, bcc))
    message = MIMEMultipart(mime_subtype)
    headers = {
        "Subject": subject,
        "From": mail_from,
        "To": ", ".join(to),
        "CC": ", ".join(cc),
        "Date": formatdate(localtime=True),
    }
    for name, value in {**headers, **(custom_headers or {})}.items():
        if value:
            message[name] = value
    message.attach(MIMEText(html_content, "html", mime_charset))
    for path in files or ():
        with open(path, "rb") as file:
            part = MIMEApplication(file.read(), Name=os.path.basename(path))
        part["Content-Disposition"], part["Content-ID"] = (
            f'attachment; filename="{os.path.basename(path)}"',
            f"<{os.path.basename(path)}>",
        )
        message.attach(part)
    return message, [*to, *cc, *bcc]


def send_email(
    to: Any,
    subject: str,
    html_content: str,
    files: Any = None,
    dryrun: bool = False,
    cc: Any = None,
    bcc: Any = None,
    mime_subtype: str = "mixed",
    mime_charset: str = "utf-8",
    conn_id: str | None = None,
    custom_headers: dict[str, Any] | None = None,
) -> None:
    """Sends a mail. The sender is ``from_email`` of the connection, unless Airflow's configuration names one."""
    import smtplib

    name = conn_id or conf.get("email", "email_conn_id")
    configured = conf.get("email", "from_email", None) or conf.get("smtp", "smtp_mail_from", None)
    sender = configured or Connection.get(name).extra_dejson.get("from_email") or "airflow@example.com"
    message, recipients = build_mime_message(
        sender, to, subject, html_content, files, cc, bcc, mime_subtype, mime_charset, custom_headers
    )
    if not dryrun:
        with smtplib.SMTP(name) as server:
            server.sendmail(sender, recipients, message.as_string())


def report_failure(context: Any) -> None:
    """Sends the mail of ``email_on_failure`` or ``email_on_retry``."""
    ti, error = context["ti"], html.escape(str(context["exception"]))
    text = f'Try {ti.try_number} out of {ti.max_tries + 1}<br>Exception:<br>{error}<br>Log: <a href="{ti.log_url}">Link</a><br>'
    send_email(context["task"].email, f"Airflow alert: {ti}", text)
