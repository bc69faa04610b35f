# Configuration of the documentation website, which tools/site/build.sh
# builds. The pages are the Markdown files in docs/ and those that hook.py adds.
site_name: Windrow
site_description: A task queue and workflow engine in one binary, for sandboxed WebAssembly tasks
docs_dir: ../../docs
site_dir: ../../bin/site
strict: true
use_directory_urls: false # makes the site readable without a server
copyright: Apache-2.0

hooks: [hook.py]

theme:
  name: material
  font: false # load no fonts from other hosts
  features: [navigation.indexes, navigation.sections, navigation.top, navigation.footer, search.highlight, content.code.copy, toc.follow]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: teal
      toggle: {icon: material/weather-night, name: Dark}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: teal
      toggle: {icon: material/weather-sunny, name: Light}

extra:
  generator: false
  source: https://github.com/windrow-dev/windrow/blob/HEAD/ # only a link, never loaded

plugins:
  - search

markdown_extensions:
  - attr_list
  - tables
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
  - pymdownx.highlight: {anchor_linenums: true}
  - pymdownx.superfences

validation:
  nav: {omitted_files: info, not_found: warn, absolute_links: warn}
  links: {not_found: warn, anchors: warn, absolute_links: warn, unrecognized_links: warn}

nav:
  - Windrow: index.md
  - Contents: contents.md
  - Tutorials:
      - tutorials/first-task.md
      - tutorials/first-workflow.md
      - tutorials/move-from-celery.md
  - Guides:
      - Getting started:
          - guides/concepts.md
          - guides/choosing.md
          - guides/testing.md
          - guides/deploy.md
          - guides/web-ui.md
      - Writing tasks:
          - guides/python.md
          - guides/python-packages.md
          - guides/python-performance.md
          - guides/javascript.md
          - guides/go.md
          - guides/rust.md
          - guides/modules.md
          - guides/files.md
          - guides/connections.md
          - guides/variables.md
          - guides/state.md
      - Running tasks:
          - guides/tasks.md
          - guides/clients.md
          - guides/recipes.md
          - guides/queues.md
          - guides/canvas.md
          - guides/durable-functions.md
          - guides/workflows.md
          - guides/schedules.md
          - guides/assets.md
      - Existing code:
          - guides/celery.md
          - guides/airflow.md
          - guides/django.md
      - Operations:
          - guides/install.md
          - guides/production.md
          - guides/kubernetes.md
          - guides/cluster.md
          - guides/backup.md
          - guides/security.md
          - guides/namespaces.md
          - guides/webhooks.md
          - guides/traces.md
      - Examples:
          - examples/index.md
          - Log ETL: examples/log-etl.md
          - Grade updates: examples/grade-updates.md
          - Bulk e-mail: examples/bulk-email.md
          - Course structure: examples/course-structure.md
          - Sales ETL: examples/sales-etl.md
          - Dropout risk: examples/dropout-risk.md
          - Social feed: examples/social-feed.md
          - Word count (C): examples/word-count.md
          - Statistics (AssemblyScript): examples/as-stats.md
  - Reference:
      - reference/options.md
      - reference/cli.md
      - reference/api.md
      - reference/configuration.md
      - reference/builtin-tasks.md
      - reference/expressions.md
      - reference/events.md
      - reference/metrics.md
      - reference/components.md
      - reference/abi.md
  - Design:
      - design/comparison.md
      - design/promises.md
      - design/sandbox.md
      - design/measurements.md
      - Overview: design/README.md
      - Packages: design/packages.md
      - State machine: design/cluster/state.md
      - Matching: design/queue/match.md
      - Graph engine: design/workflow.md
      - Cluster: design/cluster.md
      - Store: design/cluster/store.md
      - Connections between nodes: design/cluster/peer.md
      - The leader: design/cluster/lead.md
      - Scheduler: design/cluster/scheduler.md
      - Webhooks: design/cluster/webhook.md
      - Sandboxes: design/runtime/host.md
      - Module checks: design/runtime/module.md
      - HTTP API design: design/api.md
      - Architecture: architecture.md
      - Contributing: contributing.md
      - Recipes: design/recipes.md
      - Tests: tests.md
