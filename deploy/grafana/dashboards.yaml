# Tells Grafana where the dashboards are. Put the file into /etc/grafana/provisioning/dashboards/, and
# the dashboards into the directory that it specifies.
apiVersion: 1
providers:
  - name: Tessera
    type: file
    options:
      path: /var/lib/grafana/dashboards/tessera
