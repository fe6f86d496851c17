# The --web.config.file of each machine's Prometheus. It admits only the holders of the certificates in central.crt.
tls_server_config:
  cert_file: own.crt
  key_file: own.key
  client_auth_type: RequireAndVerifyClientCert
  client_ca_file: central.crt
