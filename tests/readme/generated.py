"""Generates the ends of two reference pages: the routes from openapi.json, and the commands from the program's help."""

import json
import os
import pathlib
import re
import subprocess
from typing import Any

MARK = "<!-- The rest is generated. `GOLDEN_REWRITE=1 tests/run.sh readme_generated` writes it anew. -->\n"
SELECTION = ("to", "all", "except")
Json = dict[str, Any]


def table(head: list[str], rows: list[list[str]]) -> str:
    lines = [head, ["---"] * len(head), *rows]
    return "".join("| " + " | ".join(cell.replace("|", "\\|") for cell in line) + " |\n" for line in lines)


def compact(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def resolved(node: Any, document: Json) -> Any:
    """The node with each $ref replaced by its target."""
    if isinstance(node, list):
        return [resolved(one, document) for one in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        _, _, kind, name = node["$ref"].split("/")
        return resolved(document["components"][kind][name], document)
    return {key: resolved(value, document) for key, value in node.items()}


def type_of(schema: Json) -> str:
    if "const" in schema:
        return f"`{compact(schema['const'])}`"
    kinds = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    text = " or ".join(kind for kind in kinds if kind != "null")
    if "maximum" in schema:
        text += f", {schema['minimum']:,} to {schema['maximum']:,}"
    if "maxItems" in schema:
        text += f" of at most {schema['maxItems']:,}"
    return text


def meaning_of(schema: Json) -> str:
    """The description, followed by the fields or the operations of an array's items."""
    items = schema.get("items", {})
    sentences = [schema["description"]] if "description" in schema else []
    if "properties" in items:
        sentences.append("Each has " + ", ".join(f"`{name}`" for name in items["properties"]) + ".")
    if "oneOf" in items:
        ops = [one["properties"]["op"] for one in items["oneOf"]]
        names = ", ".join(f"`{name}`" for op in ops for name in op.get("enum") or [op["const"]])
        sentences.append(f"Each is the body of a route, with that route's name in `op`: {names}.")
    return " ".join(sentences)


def request_of(call: Json) -> Json:
    request: Json = call["requestBody"]["content"]["application/json"]
    return request


def request_table(body: Json, omitted_fields: tuple[str, ...]) -> str:
    def default(name: str, schema: Json) -> str:
        if name in body.get("required", []):
            return "required"
        return f"`{compact(schema['default'])}`" if "default" in schema else ""

    rows = [[f"`{name}`", type_of(one), default(name, one), meaning_of(one)]
            for name, one in body["properties"].items() if name not in omitted_fields]
    return table(["Field", "Type", "Default", "Notes"], rows) if rows else ""


def answer(name: str, calls: Json) -> str:
    """Routes with the same answer refer to the first of them."""
    success = calls[name]["responses"]["200"]
    first = next(other for other, call in calls.items() if call["responses"]["200"] == success)
    if first != name:
        return f"The answer is as for [`{first}`](#{first}).\n"
    fields = success["content"]["application/json"]["schema"]["properties"]
    rows = [[f"`{field}`", type_of(one), meaning_of(one)] for field, one in fields.items()]
    return f"Status 200: {success['description']}\n\n" + table(["Field of the answer", "Type", "Notes"], rows)


def route(name: str, calls: Json) -> str:
    """A route that selects sockets as `emit` does refers to that route."""
    call = calls[name]
    request = request_of(call)
    body = request["schema"]
    rules = [one["description"] for one in (call, body, *body.get("allOf", [])) if "description" in one]
    emit_fields = request_of(calls["emit"])["schema"]["properties"]
    has_selection = name != "emit" and all(body["properties"].get(field) == emit_fields[field] for field in SELECTION)
    if has_selection:
        rules.append("`to`, `all` and `except` are as for [`emit`](#emit).")
    parts = [f"## {name}\n", " ".join([f"{call['summary']}.", *rules]) + "\n", f"```json\n{compact(request['example'])}\n```\n",
             request_table(body, SELECTION if has_selection else ()),
             *(f"Header `{one['name']}`: {one['description']}\n" for one in call.get("parameters", [])), answer(name, calls)]
    return "\n".join(filter(None, parts))


def routes(document: Json) -> str:
    calls = {path.rpartition("/")[2]: one["post"] for path, one in resolved(document["paths"], document).items()}
    errors: dict[tuple[str, str], list[str]] = {}
    for name, call in calls.items():
        for status, response in call["responses"].items():
            if status != "200":
                errors.setdefault((status, response["description"]), []).append(f"`{name}`")
    error_rows = [[status, re.sub(r"\b([a-z_]+):", r"`\1`:", text), "all" if len(names) == len(calls) else ", ".join(names)]
                  for (status, text), names in sorted(errors.items())]
    return "\n".join([table(["Route", "Purpose"], [[f"[`{name}`](#{name})", call["summary"]] for name, call in calls.items()]),
                      *(route(name, calls) for name in calls),
                      "## Errors\n", table(["Status", "Code and cause", "Routes"], error_rows)])


def help_of(program: str, *command: str) -> str:
    # The caller's options could change the defaults that the help shows.
    variables = {name: value for name, value in os.environ.items() if not name.startswith("GOSSAMER_")}
    return subprocess.run([program, *command, "--help"], env=variables, capture_output=True, text=True, check=True,
                          timeout=60).stdout


def section(program: str, *command: str) -> str:
    text = re.sub(r"^  -h,--help .*\n", "", help_of(program, *command), flags=re.MULTILINE).replace("Options:\n\n", "").strip()
    inner = re.findall(r"^  (\S+)", text.partition("\nSubcommands:\n")[2], re.MULTILINE)
    return "\n".join([f"{'#' * (len(command) + 1)} {' '.join(command)}\n\n```text\n{text}\n```\n",
                      *(section(program, *command, name) for name in inner)])


def commands(program: str) -> str:
    listed = re.findall(r"^  gossamer (\S+) +(.*)$", help_of(program), re.MULTILINE)
    sections = [section(program, name) for name, _ in listed]
    return "\n".join([table(["Command", "What it does"], [[f"[`{name}`](#{name})", text] for name, text in listed]), *sections])


def check_page(page: pathlib.Path, wanted: str) -> list[str]:
    head, mark, present = page.read_text().partition(MARK)
    if not mark:
        return [f"{page.name} lacks the line {MARK}"]
    if present == "\n" + wanted:
        return []
    if "GOLDEN_REWRITE" in os.environ:
        page.write_text(head + mark + "\n" + wanted)
        return []
    return [f"{page.name} is stale; GOLDEN_REWRITE=1 tests/run.sh readme_generated writes it anew"]


def check(root: pathlib.Path, program: str) -> list[str]:
    folder = root / "docs/reference"
    return (check_page(folder / "routes.md", routes(json.loads((folder / "openapi.json").read_text())))
            + check_page(folder / "commands.md", commands(program)))
