"""MkDocs hooks that build a site from pages which are written for GitHub.

Paths are relative to the repository's root, unless they are called URIs, which are relative to the site's root.
"""

import os
import posixpath
import re
from collections import Counter
from pathlib import Path

from mkdocs.structure.files import File, InclusionLevel
from pymdownx.superfences import fence_code_format

ROOT = Path(__file__).resolve().parents[2]
INDEX = "docs/README.md"
MERMAID_URI = "assets/mermaid/mermaid.js"
IMAGE_SUFFIXES = (".png", ".svg")

FENCED_CODE = r"^ *(?P<fence>`{3,})[^`\n]*\n.*?^ *(?P=fence)$"
CODE_SPAN = r"(?P<ticks>`+).+?(?P=ticks)"
RELATIVE_LINK = r"\]\((?![\w+]+:|/)(?P<target>[^)\s#]+)"
# Code is matched too, so that a link inside code is skipped.
CODE_OR_LINK = re.compile(f"{FENCED_CODE}|{CODE_SPAN}|{RELATIVE_LINK}", re.MULTILINE | re.DOTALL)
LIST_ITEM = re.compile(r"(?:[-*]|\d+\.) +")

# The repository path of each page, by URI.
page_paths = {}
# How often each anchor has occurred on the page that is being rendered.
anchor_counts = Counter()


def on_config(config):
    config.nav = build_navigation()
    config.mdx_configs["toc"]["slugify"] = build_github_anchor
    config.mdx_configs["pymdownx.superfences"] = {
        "custom_fences": [{"name": "mermaid", "class": "mermaid", "format": fence_code_format}]
    }


def on_files(files, config):
    """Adds every linked file and folder that is not a page yet, so that the site needs no repository host."""

    def add(uri, **source):
        files.append(File.generated(config, uri, inclusion=InclusionLevel.NOT_IN_NAV, **source))

    add("assets/site.css", abs_src_path=str(Path(__file__).with_name("site.css")))
    mermaid = Path(os.environ["MERMAID_PACKAGE"])
    add(MERMAID_URI, abs_src_path=str(mermaid / "dist" / "mermaid.tiny.js"))
    for name in ("LICENSE", "THIRD_PARTY_NOTICES"):
        add(f"assets/mermaid/{name}", abs_src_path=str(mermaid / name))

    page_paths.update({file.src_uri: f"docs/{file.src_uri}" for file in files.documentation_pages()})
    unread = list(page_paths)
    while unread:
        page_uri = unread.pop()
        for path in list_linked_paths(files.get_file_from_path(page_uri).content_string, page_paths[page_uri]):
            uri = to_site_uri(path)
            # MkDocs reports the link to a missing file.
            if files.get_file_from_path(uri) or path.startswith("..") or not (ROOT / path).exists():
                continue
            if path.endswith((".md", *IMAGE_SUFFIXES)):
                add(uri, abs_src_path=str(ROOT / path))
            else:
                add(uri, content=render_folder(path) if (ROOT / path).is_dir() else render_source_file(path))
            if uri.endswith(".md"):
                page_paths[uri] = f"{path}/" if (ROOT / path).is_dir() else path
                unread.append(uri)


def on_page_markdown(markdown, page, **_):
    anchor_counts.clear()
    return unescape_table_pipes(indent_lists(rewrite_links(markdown, page.file.src_uri)))


def on_page_content(html, page, **_):
    """Loads the site's copy of Mermaid, because the theme would otherwise download one."""
    if '<pre class="mermaid">' not in html:
        return html
    return f'{html}<script src="{to_relative_uri(MERMAID_URI, page.file.src_uri)}"></script>'


def build_navigation():
    """Makes a group of each section of the index. A page appears in the first section that links to it."""
    listed = {INDEX}
    navigation = [{"Home": to_site_uri(INDEX)}]
    for section in re.split(r"^## ", (ROOT / INDEX).read_text("utf-8"), flags=re.MULTILINE)[1:]:
        paths = [path for path in dict.fromkeys(list_linked_paths(section, INDEX)) if path not in listed]
        listed.update(paths)
        navigation.append({section.splitlines()[0]: [to_site_uri(path) for path in paths]})
    return navigation


def build_github_anchor(heading, _separator):
    anchor = re.sub(r"[^\w -]", "", heading.strip().lower()).replace(" ", "-")
    repeats = anchor_counts[anchor]
    anchor_counts[anchor] += 1
    return f"{anchor}-{repeats}" if repeats else anchor


def resolve_link(target, page_path):
    """As on GitHub, a link to a folder shows the folder's README if there is one."""
    path = posixpath.normpath(posixpath.join(posixpath.dirname(page_path), target))
    readme = posixpath.normpath(f"{path}/README.md")
    return readme if (ROOT / readme).is_file() else path


def list_linked_paths(markdown, page_path):
    return [resolve_link(link["target"], page_path) for link in CODE_OR_LINK.finditer(markdown) if link["target"]]


def to_site_uri(path):
    uri = path.removeprefix("docs/") if path.startswith("docs/") else f"repository/{path}"
    if (ROOT / path).is_dir():
        return f"{uri}/index.md"
    is_copied = path.startswith("docs/") or path.endswith((".md", *IMAGE_SUFFIXES))
    return uri if is_copied else f"{uri}.md"


def to_relative_uri(uri, page_uri):
    return posixpath.relpath(uri, posixpath.dirname(page_uri) or ".")


def rewrite_links(markdown, page_uri):
    def rewrite(match):
        if not match["target"]:
            return match[0]
        uri = to_site_uri(resolve_link(match["target"], page_paths[page_uri]))
        return f"]({to_relative_uri(uri, page_uri)}"

    return CODE_OR_LINK.sub(rewrite, markdown)


def render_repository_page(path, body):
    return f"---\nsearch: {{exclude: true}}\n---\n# `{path}`\n\n{body}\n"


def render_folder(path):
    names = sorted(entry.name for entry in (ROOT / path).iterdir() if not entry.name.startswith("."))
    return render_repository_page(f"{path}/", "\n".join(f"- [`{name}`]({name})" for name in names))


def render_source_file(path):
    text = (ROOT / path).read_text("utf-8", errors="replace").rstrip()
    fence = "`" * 8
    return render_repository_page(path, f"{fence}{Path(path).suffix.removeprefix('.')}\n{text}\n{fence}")


def indent_lists(markdown):
    """Indents the content of list items by four spaces and surrounds lists with the blank lines that MkDocs needs.

    GitHub is less strict: it only requires the content to line up with the item's text.
    """
    lines = []
    # The column at which the text of each open list item starts, outermost first.
    columns = []
    fence = None
    follows_block = False
    for line in markdown.split("\n"):
        text = line.lstrip(" ")
        if not text:
            lines.append("")
            continue
        indent = len(line) - len(text)
        item = None if fence else LIST_ITEM.match(text)
        follows_text = bool(lines and lines[-1])
        # Only the number 1 starts a list in the middle of a paragraph.
        if item and follows_text and text[0].isdigit() and item[0] != "1. " and indent >= sum(columns[-1:]):
            item = None
        open_items = len(columns)
        if not fence:
            columns = [column for column in columns if column <= indent]
        closed_items = open_items - len(columns)
        if item and follows_text and (closed_items != 1 or follows_block):
            lines.append("")
        follows_block = not item and (follows_block or not follows_text)
        lines.append(" " * (4 * len(columns) + indent - sum(columns[-1:])) + text)
        if item:
            columns.append(indent + item.end())
        elif text == fence:
            fence = None
        elif not fence and (opening := re.fullmatch(r"(`{3,})[^`]*", text)):
            fence = opening[1]
    return "\n".join(lines)


def unescape_table_pipes(markdown):
    """GitHub needs a backslash before a pipe in a table's code span, but MkDocs would print it."""

    def unescape(row):
        return re.sub(CODE_SPAN, lambda span: span[0].replace("\\|", "|"), row[0])

    return re.sub(r"^ *\|.*\|$", unescape, markdown, flags=re.MULTILINE)
