/** Manifests that users apply from files: the examples, and an object of each kind that has list fields. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import { API_VERSION } from "../../api/kinds/names";
import type { KubeObject } from "../../lib/kube/objects";

const ROOT = join(__dirname, "../../examples");

interface Example {
  readonly name: string;
  /** The objects to apply in the test's namespace. */
  readonly objects: readonly KubeObject[];
}

const readExampleFiles = (): readonly Example[] =>
  readdirSync(ROOT, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".yaml"))
    .sort()
    .map((name) => ({ name, objects: loadAll(readFileSync(join(ROOT, name), "utf8")) as KubeObject[] }))
    .filter(({ objects }) => objects.every(({ apiVersion }) => apiVersion === API_VERSION));

const buildResource = (kind: string, spec: object): KubeObject & { readonly spec: object } => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name: `listed-${kind.toLowerCase()}` },
  spec,
});

const LISTS: Example = {
  name: "objects with lists",
  objects: [
    buildResource("MySQLCluster", {
      readReplicas: [
        { name: "reports" },
        { name: "late", delay: "1h", service: { annotations: { a: "b" } } },
      ],
      backup: {
        stores: [
          {
            name: "main",
            s3: { bucket: "shop-mysql", storageClass: "GLACIER_IR" },
            httpsProxy: { url: "http://proxy:3128" },
          },
        ],
      },
      pod: { tolerations: [{ key: "dedicated" }], env: [{ name: "TZ", value: "UTC" }] },
    }),
    buildResource("MySQLUser", {
      cluster: "shop",
      name: "api",
      grants: [{ scope: "shop.*", preset: "readOnly" }],
    }),
    buildResource("MySQLBackupStore", {
      s3: { bucket: "all-mysql" },
      httpsProxy: { url: "https://[fd00::1]/" },
      allowedNamespaces: ["retail"],
    }),
  ],
};

export const EXAMPLE_MANIFESTS: readonly Example[] = [...readExampleFiles(), LISTS];
