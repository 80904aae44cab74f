# build.py adds the pages and the menu.
site_name: Moldau
strict: true
# Pages keep their folders, so that relative addresses in HTML elements work as in the repository.
use_directory_urls: false
theme:
  name: material
  font: false  # They would come from Google.
  features: [navigation.tabs, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Dark page}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: blue  # The default is too dark for links.
      toggle: {icon: material/weather-sunny, name: Light page}
plugins: [search]
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      # GitHub's anchors.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
