import type { BackupManifest } from "../../api/wire/backups";

/** A full physical backup with one part of two bytes. */
export const SAMPLE_BACKUP_MANIFEST: BackupManifest = {
  format: 1,
  clusterId: "5e0c1f7a-0000-4000-8000-000000000001",
  cluster: "shop",
  namespace: "retail",
  backup: "nightly",
  gtids: "",
  version: "9.7.4",
  source: "shop-1",
  begunAt: "2026-12-21T02:30:00Z",
  endedAt: "2026-12-21T02:35:00Z",
  dataBytes: 1,
  storedBytes: 2,
  parts: [{ name: "data.0000.tar.zst", bytes: 2, sha256: "0".repeat(64) }],
  options: {},
};
