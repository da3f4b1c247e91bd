/** Checks that each file in examples/services/ produces the Service that its provider documents. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { expect, test } from "vitest";
import { applyClusterDefaults, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { buildClusterServices } from "./services";

const FOLDER = join(__dirname, "../../../examples/services");
const INTERNAL = { loadBalancerSourceRanges: ["10.0.0.0/8"] };

/** Annotations and class must match exactly, because an extra one could select a different load balancer. */
const EXPECTED: Readonly<Record<string, { annotations: object; loadBalancerClass?: string; spec: object }>> =
  {
    // kubernetes-sigs.github.io/aws-load-balancer-controller/latest/guide/service/nlb and /annotations
    "eks.yaml": {
      annotations: {
        "service.beta.kubernetes.io/aws-load-balancer-scheme": "internal",
        "service.beta.kubernetes.io/aws-load-balancer-nlb-target-type": "instance",
      },
      loadBalancerClass: "service.k8s.aws/nlb",
      spec: INTERNAL,
    },
    // docs.cloud.google.com/kubernetes-engine/docs/concepts/service-load-balancer-parameters
    "gke.yaml": { annotations: { "networking.gke.io/load-balancer-type": "Internal" }, spec: INTERNAL },
    // learn.microsoft.com/azure/aks/internal-lb
    "aks.yaml": {
      annotations: { "service.beta.kubernetes.io/azure-load-balancer-internal": "true" },
      spec: INTERNAL,
    },
    // docs.redhat.com, Request an IP address from a specific pool
    "metallb.yaml": { annotations: { "metallb.io/address-pool": "databases" }, spec: {} },
  };

test("every Service example has an expectation", () => {
  expect(readdirSync(FOLDER).sort()).toEqual(Object.keys(EXPECTED).sort());
});

test.each(Object.entries(EXPECTED))(
  "%s produces the provider's load balancer settings",
  (file, { annotations, loadBalancerClass, spec }) => {
    const { spec: wanted } = load(readFileSync(join(FOLDER, file), "utf8")) as MySQLCluster;
    const location = {
      cluster: buildSampleCluster(),
      name: "shop",
      namespace: "retail",
      clusterDomain: "cluster.local",
    };
    const made = buildClusterServices(location, applyClusterDefaults(wanted));
    const balanced = made.filter((service) => service.spec?.type === "LoadBalancer");
    expect(balanced.map(({ metadata }) => metadata.name)).toContain("shop-primary");
    for (const service of balanced) {
      expect(service.metadata.annotations).toEqual(annotations);
      expect(service.spec?.loadBalancerClass).toBe(loadBalancerClass);
      expect(service.spec).toMatchObject({ ...spec, ports: [{ port: 3306 }] });
      expect(service.spec?.externalTrafficPolicy).toBeUndefined(); // Every node routes to the primary.
    }
  },
);
