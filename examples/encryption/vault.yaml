# A cluster whose encryption keys stay in Vault. docs/encryption.md shows how to prepare Vault.
#
#   kubectl apply -n retail -f examples/encryption/vault.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop-keys
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-vault-agent
data:
  agent.hcl: |
    vault {
      address = "https://vault.example.com:8200"
    }
    auto_auth {
      method "kubernetes" {
        config      = { role = "shop" }
        max_backoff = "10s" # Limits the delay after Vault is unsealed.
      }
    }
    template_config {
      static_secret_render_interval = "30s"
    }
    template {
      destination          = "/keys/keyring"
      contents             = "{{ with secret \"secret/data/shop\" }}{{ .Data.data.keyring }}{{ end }}"
      error_on_missing_key = true
    }
    template {
      destination = "/keys/keyring.former"
      contents    = "{{ with secret \"secret/data/shop\" }}{{ or (index .Data.data \"former\") \"\" }}{{ end }}"
    }
    template {
      destination          = "/keys/backup"
      contents             = "{{ with secret \"secret/data/shop\" }}{{ .Data.data.backup }}{{ end }}"
      error_on_missing_key = true
    }
---
apiVersion: porpoise.dev/v1
kind: MySQLCluster
metadata:
  name: shop
spec:
  encryption:
    keyring: { file: /keys/keyring }
  backup:
    encryption: { file: /keys/backup } # Add a store to take backups; see docs/backup.md.
  keyProvider:
    serviceAccountName: shop-keys
    sidecars:
      - name: vault-agent
        image: hashicorp/vault:2.0.0 # The 2.0.1 image cannot start without the IPC_LOCK capability.
        command: [vault, agent, -config=/vault-agent/agent.hcl]
        resources:
          requests: { cpu: 10m, memory: 64Mi }
          limits: { cpu: 500m, memory: 256Mi }
        volumeMounts:
          - { name: keys, mountPath: /keys }
          - { name: vault-agent, mountPath: /vault-agent }
    volumes:
      - { name: keys, emptyDir: { medium: Memory } } # Keeps the keys off the node's disk.
      - { name: vault-agent, configMap: { name: shop-vault-agent } }
    volumeMounts:
      - { name: keys, mountPath: /keys, readOnly: true }
