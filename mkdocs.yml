# The documentation site, which `make docs` builds. scripts/docs/hooks.py takes the navigation from docs/README.md.
site_name: Porpoise
site_description: A Kubernetes operator for highly available MySQL
site_dir: dist/docs
use_directory_urls: false
strict: true
hooks: [scripts/docs/hooks.py]
extra_css: [assets/site.css]

# Every other page must be listed in docs/README.md.
not_in_nav: |
  /adr/
  /design/

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  # The site must not load anything from the internet, and the theme's fonts come from there.
  font: false
  features: [content.code.copy, navigation.footer, search.highlight]
  palette: { primary: teal }

plugins:
  - search:
      # Also splits at dots, so that a search for a field finds its full path.
      separator: '[\s\-,:!=\[\]()"`/]+|\.(?!\d)'

markdown_extensions:
  - pymdownx.escapeall
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.tasklist:
      custom_checkbox: true
  - sane_lists
  - toc:
      permalink: true
      toc_depth: 3
