// Package python contains the end-to-end tests of tasks in Python, of Celery applications and of
// Airflow's DAGs. They take longest, so that they have their own package, which starts first.
package python
