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
  - Concepts: concepts.md
  - Your first task: first-task.md
  - Your first workflow: first-workflow.md
  - Deploy: deploy.md
  - Test and debug: testing.md
  - Install: install.md
  - Windrow for a company: company.md
  - Windrow on Kubernetes: kubernetes.md
  - Topics:
      - Tasks: tasks.md
      - Modules: modules.md
      - Canvases: canvas.md
      - Coming from Celery: celery.md
      - Move from Celery in an afternoon: move-from-celery.md
      - Coming from Airflow: airflow.md
      - Durable functions: durable-functions.md
      - Workflows: workflows.md
      - Schedules: schedules.md
      - Expressions: expressions.md
      - Backfills: backfills.md
      - Assets: assets.md
      - Webhooks: webhooks.md
      - Variables and secrets: variables.md
      - Connections: connections.md
      - Queues, pools, limits: queues.md
      - Namespaces and quotas: namespaces.md
      - The cluster: cluster.md
      - Traces: traces.md
      - Backup and recovery: backup.md
      - Security: security.md
      - Promises: design/promises.md
      - The sandbox: sandbox.md
  - Guides:
      - Tasks in Python: python.md
      - Making Python tasks faster: python-performance.md
      - Python packages: python-packages.md
      - Which packages work: which-packages.md
      - Tasks in JavaScript: javascript.md
      - Tasks in Go: go.md
      - Clients: clients.md
      - The web UI: web-ui.md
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
      - HTTP API: api.md
      - Command line: cli.md
      - Configuration: configuration.md
      - Metrics: metrics.md
      - Events: events.md
      - ABI: abi.md
  - Design:
      - design/README.md
      - Packages: design/packages.md
      - Measurements: design/measurements.md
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
      - Contributing: contributing.md
