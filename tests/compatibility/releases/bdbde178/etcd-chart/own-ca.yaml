tls: {mode: CertManager}
