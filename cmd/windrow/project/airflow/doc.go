// Package airflow decides what the archive of an Airflow project needs: its files, packages and environment variables.
// It reads them from the DAG files, and from the Compose file, Dockerfile and airflow.cfg of the user's installation.
//
// PlanFolder and PlanFile return a Plan. They install nothing, and run none of the project's code.
package airflow
