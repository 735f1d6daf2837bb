"""The manual builds as a site that needs no other host, and mistakes in its pages fail the build."""

import html
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SITE = ROOT / "build/site"
REDIRECTS = "deploy/site/redirects.tsv"
FOREIGN = re.compile(r'<(?:link|script|img)\b[^>]*(?:href|src)="(?:https?:)?//[^"]*')

# A change to a small manual, and a part of the expected warning.
PLANTED = [
    ("docs/README.md", "[page](lost.md)", "lost.md"),
    ("docs/README.md", "[anchor](#nowhere)", "#nowhere"),
    ("docs/README.md", "![picture](lost.svg)", "lost.svg"),
    ("docs/README.md", "[source](../examples/lost.cpp)", "lost.cpp"),
    ("docs/README.md", "[anchor](../examples/README.md#gone)", "#gone"),
    ("examples/README.md", "[source](missing.cpp)", "missing.cpp"),
    ("docs/orphan.md", "# A page that the navigation lacks", "orphan.md"),
    ("docs/README.md", "A list:\n- without a blank line", "without a blank line"),
    (REDIRECTS, "docs/old.md\tdocs/lost.md", "docs/lost.md, which does not exist"),
    (REDIRECTS, "docs/README.md#old\tdocs/README.md#lost", "#lost, which does not exist"),
    (REDIRECTS, "docs/old.md#old\tdocs/README.md", "needs a line without an anchor"),
    (REDIRECTS, "docs/old.md docs/README.md", "a tab"),
    (REDIRECTS, "docs/old.md\tdocs/README.md\ndocs/old.md\texamples", "already leads elsewhere"),
]


def build(root: pathlib.Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([root / "deploy/build-site.sh"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def moves_in(page: pathlib.Path) -> object:
    return json.loads(html.unescape(re.findall(r'data-moves="([^"]*)"', page.read_text())[0]))


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.built = build(ROOT)  # also installs MkDocs

    def small_manual(self) -> pathlib.Path:
        """A repository with the real script and settings, and one page."""
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "deploy/site", root / "deploy/site")
        shutil.copy(ROOT / "deploy/build-site.sh", root / "deploy")
        for folder in ("build", "docs", "examples"):
            (root / folder).mkdir()
        os.symlink(ROOT / "build/site-tools", root / "build/site-tools")
        settings = root / "deploy/site/mkdocs.yml"
        settings.write_text(settings.read_text().partition("\nnav:\n")[0] + "\nnav: [README.md]\n")
        (root / REDIRECTS).write_text("")
        (root / "docs/README.md").write_text("# Start\n\n[examples](../examples#the-programs)\n")
        (root / "examples/README.md").write_text("# The programs\n\n[source](main.cpp)\n")
        (root / "examples/main.cpp").write_text("int answer;\n")
        return root

    def test_the_manual_builds_and_loads_nothing_from_other_hosts(self) -> None:
        self.assertEqual(self.built.returncode, 0, self.built.stdout)
        self.assertIn("ping_interval", (SITE / "search/search_index.json").read_text())
        for page in SITE.rglob("*.html"):
            self.assertEqual(FOREIGN.findall(page.read_text()), [], page)

    def test_the_search_leaves_out_the_internals(self) -> None:
        places = [entry["location"] for entry in json.loads((SITE / "search/search_index.json").read_text())["docs"]]
        self.assertIn("cluster.html", places)
        self.assertEqual([place for place in places if place.startswith("internals/")], [])

    def test_moved_pages_and_anchors_lead_to_their_new_places(self) -> None:
        root = self.small_manual()
        (root / "examples/trials.md").write_text("# Trials\n")  # Only a redirect leads here.
        (root / REDIRECTS).write_text("docs/guides/old.md\tdocs/README.md\ndocs/guides/old.md#a\tdocs/README.md#start\n"
                                      "docs/README.md#b\texamples/trials.md#trials\n")
        built, site = build(root), root / "build/site"
        self.assertEqual(built.returncode, 0, built.stdout)
        self.assertEqual(moves_in(site / "guides/old.html"), {"": "../index.html", "#a": "../index.html#start"})
        self.assertIn('src="../assets/site.js"', (site / "guides/old.html").read_text())
        self.assertEqual(moves_in(site / "index.html"), {"#b": "repository/examples/trials.html#trials"})
        self.assertTrue((site / "repository/examples/trials.html").is_file())

    def test_the_cells_of_a_wide_table_have_labels(self) -> None:
        root = self.small_manual()
        (root / "docs/README.md").write_text('# Start\n\n| | `a` | "b" |\n|---|---|--:|\n| 1 | 2 | 3 |\n| 4 | 5 | 6 |\n\n'
                                             "| c | d |\n|---|---|\n| 7 | 8 |\n")
        built = build(root)
        self.assertEqual(built.returncode, 0, built.stdout)
        labels = re.findall(r'<td data-label="([^"]*)"', (root / "build/site/index.html").read_text())
        self.assertEqual(labels, ["", "a", "&quot;b&quot;"] * 2)

    def test_links_that_leave_docs_get_pages(self) -> None:
        root = self.small_manual()
        built = build(root)
        self.assertEqual(built.returncode, 0, built.stdout)
        self.assertIn('href="repository/examples/index.html#the-programs"', (root / "build/site/index.html").read_text())
        self.assertIn("answer", (root / "build/site/repository/examples/main.cpp.html").read_text())

    def test_each_mistake_fails_the_build(self) -> None:
        for name, text, warning in PLANTED:
            with self.subTest(text):
                root = self.small_manual()
                with open(root / name, "a") as page:
                    page.write(f"\n{text}\n")
                built = build(root)
                self.assertNotEqual(built.returncode, 0, built.stdout)
                self.assertIn(warning, built.stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
