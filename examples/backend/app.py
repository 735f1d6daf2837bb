"""The backend on Flask: it serves the page, issues tokens and answers hooks. server.mjs is the same on Express."""

import json
import os
import time
from urllib.request import Request, urlopen

import jwt
from flask import Flask, abort, request
from flask.typing import ResponseReturnValue
from standardwebhooks import Webhook, WebhookVerificationError

AUTH_SECRET = os.environ["GOSSAMER_AUTH_SECRET"]
API_KEY = os.environ["GOSSAMER_API_KEY"]
SOCKET_URL = os.environ.get("SOCKET_URL", "http://127.0.0.1:3000")
webhook = Webhook(os.environ["GOSSAMER_HOOK_SECRET"])
app = Flask(__name__, static_folder="web", static_url_path="")


def text_field(value: object, name: str, length_max: int) -> str | None:
    """The field of a JSON object, if it is a text that is neither blank nor too long."""
    text = value.get(name) if isinstance(value, dict) else None
    return text if isinstance(text, str) and text.strip() and len(text) <= length_max else None


def refusal(code: str, message: str) -> dict[str, object]:
    return {"error": {"code": code, "message": message}}


def emit_to_user(user: str, event: str, value: object) -> None:
    """Sends an event to all sockets of a user, on any node."""
    body = json.dumps({"to": [f"user:{user}"], "event": event, "args": [value]}).encode()
    headers = {"Authorization": f"Bearer {API_KEY}", "Content-Type": "application/json"}
    urlopen(Request(f"{SOCKET_URL}/api/v1/emit", body, headers), timeout=10).close()


@app.get("/")
def page() -> ResponseReturnValue:
    return app.send_static_file("index.html")


@app.post("/token")
def token() -> ResponseReturnValue:
    # Demo login: anyone can claim any name. A real backend takes the user from its session.
    user = text_field(request.get_json(), "name", 24)
    if user is None:
        return refusal("bad_name", "A name has 1 to 24 characters."), 400
    now = int(time.time())
    claims = {"sub": user, "rooms": ["online"], "iat": now, "exp": now + 300}
    return {"token": jwt.encode(claims, AUTH_SECRET, algorithm="HS256"), "url": SOCKET_URL}


@app.post("/hooks")
def hooks() -> ResponseReturnValue:
    try:
        hook = webhook.verify(request.get_data(), dict(request.headers))
    except WebhookVerificationError:
        abort(401)
    if hook.get("event") != "notify":
        return refusal("unknown_event", "The only event is notify.")

    # The arguments are the client's. The sender is not: gossamer took it from the token.
    note = hook["args"][0] if hook["args"] else None
    recipient, text = text_field(note, "to", 24), text_field(note, "text", 500)
    if recipient is None or text is None:
        return refusal("bad_arguments", "Give a user and a text of 1 to 500 characters.")
    emit_to_user(recipient, "notification", {"from": hook["socket"]["user"], "text": text})
    return {"ack": [{"ok": True}]}


if __name__ == "__main__":
    app.run("127.0.0.1", int(os.environ.get("PORT", "8000")))
