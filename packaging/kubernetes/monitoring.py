"""Prometheus in the cluster of test.py, with the configuration that its operator would create from the chart."""

import json
import pathlib
import subprocess
import urllib.parse

import yaml

from cluster import Cluster


class Prometheus:
    """Debian's Prometheus, which reads the metrics of the chart's servers."""

    def __init__(self, cluster: Cluster, namespace: str, chart: str) -> None:
        """Starts it. `chart` is the rendered chart of a release in the namespace."""
        self.cluster, self.namespace = cluster, namespace
        self.objects = {o["kind"]: o for o in yaml.safe_load_all(chart) if o}
        folder = cluster.work / "prometheus"
        folder.mkdir()
        (folder / "rules.yaml").write_text(yaml.safe_dump(self.objects["PrometheusRule"]["spec"]))
        (folder / "prometheus.yaml").write_text(
            yaml.safe_dump(
                {
                    "global": {"scrape_interval": "1s"},
                    "rule_files": ["rules.yaml"],
                    "scrape_configs": [self.scrape_config(folder)],
                }
            )
        )
        cluster.daemon(
            "prometheus",
            f"--config.file={folder}/prometheus.yaml",
            f"--storage.tsdb.path={folder}/data",
            "--web.listen-address=127.0.0.1:9090",
        )

    def scrape_config(self, folder: pathlib.Path) -> dict:
        monitor = self.objects["ServiceMonitor"]
        selector, endpoint = monitor["spec"]["selector"]["matchLabels"], monitor["spec"]["endpoints"][0]
        ca, credentials = endpoint["tlsConfig"]["ca"]["secret"], endpoint["authorization"]["credentials"]
        for name, secret in (("ca.pem", ca), ("token", credentials)):
            (folder / name).write_text(self.secret(secret["name"], secret["key"]))
        keep = {
            f"__meta_kubernetes_service_label_{k.translate(str.maketrans('./-', '___'))}": v
            for k, v in selector.items()
        }
        keep["__meta_kubernetes_endpoint_port_name"] = endpoint["port"]
        labels = {"namespace": "namespace", "service": "service_name", "pod": "pod_name", "job": "service_name"}
        return {
            "job_name": "servicemonitor",
            "scheme": endpoint["scheme"],
            "honor_labels": endpoint["honorLabels"],
            "tls_config": {"ca_file": "ca.pem", "server_name": endpoint["tlsConfig"]["serverName"]},
            "authorization": {"credentials_file": "token"},
            "kubernetes_sd_configs": [
                {
                    "role": "endpoints",
                    "kubeconfig_file": str(self.cluster.config),
                    "namespaces": {"names": [self.namespace]},
                }
            ],
            "relabel_configs": [
                {"action": "keep", "source_labels": [label], "regex": value} for label, value in keep.items()
            ]
            + [
                {"source_labels": [f"__meta_kubernetes_{source}"], "target_label": label}
                for label, source in labels.items()
            ]
            + [
                {
                    k: r[v]
                    for k, v in (
                        ("replacement", "replacement"),
                        ("source_labels", "sourceLabels"),
                        ("target_label", "targetLabel"),
                    )
                    if v in r
                }
                for r in endpoint["relabelings"]
            ],
        }

    def secret(self, name: str, key: str) -> str:
        return self.cluster.kubectl(
            "--namespace",
            self.namespace,
            "get",
            "secret",
            name,
            f'--output=go-template={{{{index .data "{key}" | base64decode}}}}',
        )

    def query(self, expression: str) -> list[float]:
        """Returns the values of the expression, or none while Prometheus starts."""
        url = "http://127.0.0.1:9090/api/v1/query?" + urllib.parse.urlencode({"query": expression})
        done = subprocess.run(self.cluster.enter("curl", "--fail", "--silent", url), text=True, stdout=subprocess.PIPE)
        return [float(r["value"][1]) for r in json.loads(done.stdout)["data"]["result"]] if done.returncode == 0 else []

    def wanted_workers(self) -> float:
        """Returns the number of workers that KEDA would want, without its limits."""
        trigger = self.objects["ScaledObject"]["spec"]["triggers"][0]["metadata"]
        return sum(self.query(trigger["query"])) / float(trigger["threshold"])
