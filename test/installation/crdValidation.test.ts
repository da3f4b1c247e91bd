/** Validates the CRDs with the API server's own code, for the oldest and newest supported Kubernetes. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dump } from "js-yaml";
import { describe, expect, test } from "vitest";
import { buildGoTestTool } from "../../sandbox/binaries";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { runHostCommand } from "../../scripts/lib/run";
import { PEPR_STORE_CRD } from "../../cli/install/peprStoreCrd";

/** Each validator is built from Go modules once, which takes a minute on two cores. */
const BUILD_MS = 900_000;

const buildCrdWithRule = (rule: string): string =>
  dump({
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: "samples.example.com" },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { plural: "samples", singular: "sample", kind: "Sample", listKind: "SampleList" },
      versions: [
        {
          name: "v1",
          served: true,
          storage: true,
          schema: {
            openAPIV3Schema: {
              type: "object",
              properties: { name: { type: "string", maxLength: 9, "x-kubernetes-validations": [{ rule }] } },
            },
          },
        },
      ],
    },
  });

describe.each(["oldest", "newest"])("the %s Kubernetes", (which) => {
  test(
    "accepts all Porpoise CRDs and rejects unsupported CEL rules",
    async () => {
      const check = await buildGoTestTool(`schemas-${which}`);
      const directory = mkdtempSync(join(tmpdir(), "porpoise-schemas-"));
      try {
        const file = (name: string, text: string): string => {
          writeFileSync(join(directory, name), text);
          return join(directory, name);
        };
        const crds = readdirSync(join(CHECKOUT_ROOT, "crds")).filter((name) => name.endsWith(".yaml"));
        expect(crds.length).toBeGreaterThan(6);
        const ours = crds.map((name) => join(CHECKOUT_ROOT, "crds", name));
        expect(await runHostCommand(check, [...ours, file("stores.yaml", dump(PEPR_STORE_CRD))])).toBe("");
        const bad = file("bad.yaml", buildCrdWithRule("self.noSuchThing() == 1"));
        await expect(runHostCommand(check, [bad])).rejects.toThrow("noSuchThing");
        // The format library was added in Kubernetes 1.32.
        const late = runHostCommand(check, [
          file("late.yaml", buildCrdWithRule("!format.dns1123Label().validate(self).hasValue()")),
        ]);
        if (which === "newest") expect(await late).toBe("");
        else await expect(late).rejects.toThrow("undeclared reference to 'format'");
      } finally {
        rmSync(directory, { recursive: true, force: true });
      }
    },
    BUILD_MS,
  );
});
