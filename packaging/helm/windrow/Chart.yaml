apiVersion: v2
name: windrow
description: A task queue and workflow engine in one binary, without a broker or database
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.25.0-0"
home: https://github.com/windrow-dev/windrow
sources: [https://github.com/windrow-dev/windrow]
