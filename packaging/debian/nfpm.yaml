# The Debian package, built by packaging/release.sh with nfpm.
name: windrow
arch: ${ARCH}
version: ${PACKAGE_VERSION}
version_schema: none
section: net
priority: optional
maintainer: The Windrow authors <windrow-dev@users.noreply.github.com>
description: |
  task queue and workflow engine in one binary
  Windrow runs tasks as sandboxed WebAssembly modules, survives crashes without
  losing tasks, and needs no broker or database.
homepage: https://github.com/windrow-dev/windrow
license: Apache-2.0 AND LGPL-3.0-only AND LGPL-3.0-or-later AND MPL-2.0 # and permissive ones: see NOTICE
depends: [adduser]
recommends: [ca-certificates]
suggests: [bash-completion]
deb:
  compression: zstd # dpkg in Debian 12 and Ubuntu 22.04 reads it

scripts:
  postinstall: packaging/debian/postinst
  preremove: packaging/debian/prerm
  postremove: packaging/debian/postrm

contents:
  - {src: "${PROGRAMS}/windrowd", dst: /usr/bin/windrowd, expand: true, file_info: {mode: 0755}}
  - {src: "${PROGRAMS}/windrow", dst: /usr/bin/windrow, expand: true, file_info: {mode: 0755}}
  - {src: packaging/debian/windrowd.yaml, dst: /etc/windrow/windrowd.yaml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: packaging/debian/windrowd.service, dst: /lib/systemd/system/windrowd.service, file_info: {mode: 0644}}
  - {src: "${TEXTS}/man/man1", dst: /usr/share/man/man1, expand: true}
  - {src: "${TEXTS}/man/man8", dst: /usr/share/man/man8, expand: true}
  - {src: "${TEXTS}/completion/windrow.bash", dst: /usr/share/bash-completion/completions/windrow, expand: true}
  - {src: "${TEXTS}/completion/_windrow", dst: /usr/share/zsh/vendor-completions/_windrow, expand: true}
  - {src: "${TEXTS}/completion/windrow.fish", dst: /usr/share/fish/vendor_completions.d/windrow.fish, expand: true}
  - {src: "${TEXTS}/licenses", dst: /usr/share/doc/windrow/licenses, expand: true}
  - {src: "${TEXTS}/CHANGELOG.md.gz", dst: /usr/share/doc/windrow/changelog.gz, expand: true}
  - {src: "${TEXTS}/monitoring", dst: /usr/share/windrow, expand: true}
  - {src: packaging/wheelhouse, dst: /usr/share/windrow/wheelhouse}
  - {src: packaging/debian/copyright, dst: /usr/share/doc/windrow/copyright, file_info: {mode: 0644}}
