"""Hooks of MkDocs that let pages which are written for a repository's browser work as a site.

A link to a source file, a folder or a README outside docs/ gets a generated page under repository/. Anchors are those of
GitHub. A list or table that Python-Markdown does not recognise fails the build. Pages and headings that have moved lead to
their new places, as redirects.tsv says.
"""

import itertools
import json
import logging
import os
import posixpath
import re
from html import escape
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
COPIED = (".png", ".svg", ".jpg", ".gif", ".json")  # browsers show these by themselves
UNLISTED = ("node_modules", "__pycache__")
LANGUAGES = {".hpp": "cpp", ".mjs": "js", ".cjs": "js", ".tf": "terraform", ".service": "ini", ".txt": "text"}
# Weights in the search, by the start of a path. Otherwise short sections on C++ outrank the tables that operators need.
WEIGHTS = {"troubleshooting": 3, "reference/troubleshooting": 3, "reference/warnings": 3, "reference/log-messages": 1.5,
           "api/": 0.5}
# The first two alternatives skip code blocks and code spans.
LINK = re.compile(r"^ *(`{3,}).*?^ *\1$|`(?:[^`\n]|\n(?!\n))+`|\]\((?P<path>[^)\s#:]+)(?P<anchor>#[^)\s]*)?\)",
                  re.MULTILINE | re.DOTALL)
UNRECOGNISED = re.compile(r"^ *(?:[-*] |1\. |\|.*\|$|```).*", re.MULTILINE)
REDIRECT = re.compile(r"([^\s#]+)(#\S+)?\t([^\s#]+)(#\S+)?")
# On a phone, site.css shows each row of a table with this many columns as a list.
WIDE_COLUMNS_MIN = 3
MOVED_PAGE = """<!doctype html>
<meta charset="utf-8">
<meta name="robots" content="noindex">
<title>This page has moved</title>
<noscript><meta http-equiv="refresh" content="0; url={url}"></noscript>
<p>This page has <a href="{url}">moved</a>.</p>
{moves}
<script src="{script}"></script>
"""

log = logging.getLogger("mkdocs.hooks")
# For each page of the site, the file whose folder its links start from.
origins: dict[str, str] = {}
# For each old file, the new file and anchor by the old anchor. An anchor has its #, and the empty one stands for the whole page.
redirects: dict[str, dict[str, tuple[str, str]]] = {}
# For each page of the site, the ids of its elements.
anchors: dict[str, set[str]] = {}


def slug(heading: str, separator: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", separator)


def target_of(origin: str, path: str) -> str:
    """The path of a link's target in the repository. A folder stands for its README, if it has one."""
    target = posixpath.normpath(posixpath.join(posixpath.dirname(origin), path))
    readme = posixpath.normpath(f"{target}/README.md")
    return readme if (ROOT / readme).is_file() else target


def place_of(target: str) -> str:
    """The path of a file or folder of the repository among the site's sources."""
    if target.startswith("docs/") and target.endswith((".md", *COPIED)):
        return target.removeprefix("docs/")
    place = "repository/" + re.sub(r"(^|/)\.", r"\1dot-", target)  # web servers may refuse hidden files
    if (ROOT / target).is_dir():
        return f"{place}/index.md"
    return place if target.endswith((".md", *COPIED)) else f"{place}.md"


def page_of(target: str) -> str:
    path = ROOT / target
    if path.is_dir():
        names = sorted(name for name in os.listdir(path) if not name.startswith(".") and name not in UNLISTED)
        return f"# `{target}`\n\n" + "".join(f"- [`{name}`]({name})\n" for name in names)
    text = path.read_text(encoding="utf-8", errors="replace")
    if path.suffix == ".md":
        return text
    fence = "`" * max([3, *(len(run) + 1 for run in re.findall("`+", text))])
    return f"# `{target}`\n\n{fence}{LANGUAGES.get(path.suffix, path.suffix[1:])}\n{text.rstrip()}\n{fence}\n"


def read_redirects() -> None:
    redirects.clear()
    for number, line in enumerate((HERE / "redirects.tsv").read_text().splitlines(), 1):
        if not (match := REDIRECT.fullmatch(line)):
            if line.strip():
                log.warning("redirects.tsv:%d: expected the old place, a tab, and the new place", number)
            continue
        old, old_anchor, new, new_anchor = match.groups("")
        target = (target_of("", new), new_anchor)
        if redirects.setdefault(old, {}).setdefault(old_anchor, target) != target:
            log.warning("redirects.tsv:%d: %s%s already leads elsewhere", number, old, old_anchor)
    for old, moves in redirects.items():
        if ("" in moves) == (ROOT / old).exists():
            log.warning("redirects.tsv: %s needs a line without an anchor if it is gone, and only then", old)


def url_of(target: str) -> str:
    return re.sub(r"\.md$", ".html", re.sub(r"(^|/)README\.md$", r"\1index.md", place_of(target)))


def relative_url(url: str, old: str) -> str:
    return posixpath.relpath(url, posixpath.dirname(url_of(old)) or ".")


def moves_of(old: str) -> dict[str, str]:
    return {anchor: relative_url(url_of(new), old) + new_anchor for anchor, (new, new_anchor) in redirects[old].items()}


def element_of(moves: dict[str, str]) -> str:
    """The element from which site.js reads a page's redirects."""
    return f'<div id="moved-places" hidden data-moves="{escape(json.dumps(moves))}"></div>'


def with_labels(table: re.Match[str]) -> str:
    """Gives each cell of a wide table the title of its column."""
    titles = [re.sub(r"<[^>]*>", "", title).replace('"', "&quot;") for title in re.findall(r"<th\b[^>]*>(.*?)</th>", table[0])]
    if len(titles) < WIDE_COLUMNS_MIN:
        return table[0]
    labels = itertools.cycle(titles)
    return re.sub(r"<td\b", lambda _: f'<td data-label="{next(labels)}"', table[0]).replace("<table", "<table data-wide", 1)


def on_config(config: MkDocsConfig) -> None:
    config.mdx_configs["toc"]["slugify"] = slug


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Adds what the pages and redirects lead to, and what those pages link to. MkDocs reports the links that lead nowhere."""
    for name in ("site.css", "site.js"):
        files.append(File.generated(config, f"assets/{name}", abs_src_path=str(HERE / name)))
    origins.clear()
    anchors.clear()
    waiting = list(files.documentation_pages())
    origins.update({file.src_uri: f"docs/{file.src_uri}" for file in waiting})

    def add(target: str) -> None:
        path, place = ROOT / target, place_of(target)
        if place in files.src_uris or target.startswith(("..", "/")) or not path.exists():
            return
        if target.endswith(COPIED):
            files.append(File.generated(config, place, abs_src_path=str(path)))
            return
        origins[place] = f"{target}/index.md" if path.is_dir() else target
        waiting.append(File.generated(config, place, content=page_of(target)))
        files.append(waiting[-1])

    read_redirects()
    for moves in redirects.values():
        for new, _ in moves.values():
            add(new)
    while waiting:
        file = waiting.pop()
        for link in LINK.finditer(file.content_string):
            if link["path"]:
                add(target_of(origins[file.src_uri], link["path"]))


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    place = page.file.src_uri
    origin = origins[place]
    is_source = place.startswith("repository/") and not re.fullmatch(r"(deploy|examples)/.*README\.md", origin)
    if is_source or place.startswith("internals/"):
        page.meta["search"] = {"exclude": True}
    else:
        page.meta["search"] = {"boost": next((weight for start, weight in WEIGHTS.items() if place.startswith(start)), 1)}
    if "\n## " not in markdown:
        page.meta["hide"] = ["toc"]

    def relinked(link: re.Match[str]) -> str:
        if not link["path"]:
            return link[0]
        path = posixpath.relpath(place_of(target_of(origin, link["path"])), posixpath.dirname(place) or ".")
        return f"]({path}{link['anchor'] or ''})"

    return LINK.sub(relinked, markdown)


def on_page_content(html: str, page: Page, **_: object) -> str:
    prose = re.sub(r"<(pre|code)\b.*?</\1>", "CODE", html, flags=re.DOTALL)
    for line in UNRECOGNISED.findall(re.sub(r"</?p>", "\n", prose)):
        log.warning("%s: this line is shown as plain text. Put a blank line before its list or table, and indent a nested "
                    "one by four spaces: %s", origins[page.file.src_uri], line[:80])
    anchors[page.file.src_uri] = set(re.findall(r'<[^<>]* id="([^"]*)"', html))
    html = re.sub(r"<table>.*?</table>", with_labels, html, flags=re.DOTALL)
    if (origin := origins[page.file.src_uri]) in redirects:
        html += element_of(moves_of(origin))
    # Python-Markdown keeps the backslash that a table needs before a bar in code.
    return re.sub(r"<td\b.*?</td>", lambda cell: cell[0].replace("\\|", "|"), html, flags=re.DOTALL)


def on_post_build(config: MkDocsConfig) -> None:
    """Checks the targets of the redirects, and writes a page in the place of each one that is gone."""
    site = Path(config.site_dir)
    for old, moves in redirects.items():
        for old_anchor, (new, anchor) in moves.items():
            if not (ROOT / new).exists() or (anchor and anchor[1:] not in anchors.get(place_of(new), ())):
                log.warning("redirects.tsv: %s%s leads to %s%s, which does not exist", old, old_anchor, new, anchor)
        if "" in moves and not (ROOT / old).exists():
            urls, path = moves_of(old), site / url_of(old)
            path.parent.mkdir(parents=True, exist_ok=True)
            script = relative_url("assets/site.js", old)
            path.write_text(MOVED_PAGE.format(url=escape(urls[""]), moves=element_of(urls), script=script))
