/** Tests the life of an approval through admission's annotations, the controller's record and the access decision. */
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { findAccessDenial } from "../../../api/kinds/access";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { KubeError } from "../../../lib/kube/port";
import { overrideKubeMethods } from "../../../lib/kube/wrap";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { protectAnnotations } from "../../../webhooks/mysqlcluster/protectedAnnotations";
import { recordAccessApprovals } from "./approvals";

type Site = "east" | "west";
type Annotations = Record<string, string>;

const approvalKey = () => "the installation's key";
const source = (namespace: Site) => ({ cluster: "shop", namespace });
const REQUESTS = {
  replicate: { replicaOf: source("east") },
  clone: { bootstrap: { clone: source("east") } },
};

let kube: ClusterTestHarness["kube"];

const read = (site: Site) => kube.find<MySQLCluster>(`MySQLCluster ${site}/shop`)!;
const remove = (site: Site) =>
  kube.delete({ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", namespace: site, name: "shop" });
const denial = (from: Site, action: "replicate" | "clone" = "replicate") =>
  findAccessDenial(read(from), action, read(from === "east" ? "west" : "east"));

/** Only the user "dba" may edit both clusters. */
async function admit(
  next: MySQLCluster,
  previous: MySQLCluster | undefined,
  username: string,
): Promise<void> {
  const reader = {
    get: async () => undefined,
    list: async () => undefined,
    mayEditCluster: async () => username === "dba",
    approvalKey,
  };
  vi.setSystemTime(Date.now() + 1_000);
  const annotations = await protectAnnotations(next, previous, { username }, reader);
  kube.put({ ...next, metadata: { ...next.metadata, annotations } });
}

async function create(
  site: Site,
  spec: object,
  { user = "owner", id = site }: { user?: string; id?: string } = {},
): Promise<void> {
  const annotations = id === "" ? {} : { [ANNOTATION.clusterId]: id };
  await admit(buildSampleCluster(spec, { namespace: site, annotations }), undefined, user);
}

function edit(site: Site, spec: object, annotations: Annotations = {}, user = "owner"): Promise<void> {
  const previous = read(site);
  const metadata = {
    ...previous.metadata,
    annotations: { ...previous.metadata.annotations, ...annotations },
  };
  return admit({ ...previous, metadata, spec: { ...previous.spec, ...spec } }, previous, user);
}

const list = (site: Site, ...allowedNamespaces: string[]) => edit(site, { allowedNamespaces });

async function reconcile(...sites: Site[]): Promise<void> {
  for (const site of sites) await recordAccessApprovals({ kube, approvalKey }, read(site));
}

beforeEach(() => {
  ({ kube } = new ClusterTestHarness());
  vi.useFakeTimers({ toFake: ["Date"] });
});
afterEach(() => void vi.useRealTimers());

describe.each(["replicate", "clone"] as const)("an approval to %s", (action) => {
  async function useApproval(): Promise<void> {
    await create("east", { allowedNamespaces: ["west"] });
    await create("west", REQUESTS[action], { user: "dba" });
    await reconcile("west");
    expect(denial("west", action)).toBeUndefined();
  }

  test.each([
    ["west", true],
    ["*", true],
    ["west", false],
    ["*", false],
  ])(
    "does not return when %s is listed again (the controller saw the removal: %s)",
    async (entry, isSeen) => {
      await useApproval();
      await list("east");
      if (isSeen) await reconcile("west");
      await list("east", entry);
      expect(denial("west", action)?.reason).toBe("Revoked");
      await reconcile("west");
      expect(denial("west", action)?.waitsFor).toMatch(
        /east\/shop stopped listing namespace west.*renew-approval/,
      );

      await remove("east");
      await create("east", { allowedNamespaces: [entry] });
      await reconcile("west");
      expect(denial("west", action)?.reason).toBe("Revoked");
    },
  );

  test("can be renewed only by a user who may edit the source, and only by changing the annotation", async () => {
    await useApproval();
    const revoke = async () => (await list("east"), list("east", "west"));
    const renew = async (value: string, user: string) => {
      await edit("west", {}, { [ANNOTATION.renewApproval]: value }, user);
      await reconcile("west");
      return denial("west", action)?.reason;
    };
    await revoke();
    expect(await renew("1", "tenant")).toBe("Revoked");
    expect(await renew("2", "dba")).toBeUndefined();
    await revoke();
    expect(await renew("2", "dba")).toBe("Revoked");
  });

  test("is not revived by a signed annotation whose removal failed", async () => {
    await create("east", { allowedNamespaces: ["west"] });
    await create("west", REQUESTS[action], { user: "dba" });
    const { annotations } = read("west").metadata;
    await reconcile("west");
    await list("east");
    await list("east", "west");
    kube.put({ ...read("west"), metadata: { ...read("west").metadata, annotations } });
    await reconcile("west");
    expect(denial("west", action)?.reason).toBe("Revoked");
  });

  test("does not open an unrelated cluster of the same name, before or after that has an ID", async () => {
    await useApproval();
    await remove("east");
    await create("east", { allowedNamespaces: ["west"] }, { id: "" });
    await reconcile("west");
    expect(denial("west", action)?.reason).toBe("NotIdentified");
    await edit("east", {}, { [ANNOTATION.clusterId]: "unrelated" });
    expect(denial("west", action)?.cause).toContain("east/shop was replaced by an unrelated cluster");
    await reconcile("west");
    await edit("east", {}, { [ANNOTATION.clusterId]: "east" });
    expect(denial("west", action)?.reason).toBe("Revoked");
  });

  test("stays unused until a source that is created later lists the namespace", async () => {
    await create("west", REQUESTS[action], { user: "dba" });
    for (const id of ["first", "second"]) {
      await reconcile("west");
      await create("east", {}, { id });
    }
    await reconcile("west");
    await list("east", "west");
    await reconcile("west");
    expect(denial("west", action)).toBeUndefined();
  });

  test.each<[string, (() => Promise<unknown>)[]]>([
    [
      "an in-place restore or a recovery of the source",
      [() => edit("east", {}, { [ANNOTATION.clusterId]: "next", [ANNOTATION.formerClusterIds]: "east" })],
    ],
    [
      "the re-creation of the source over its volumes",
      [
        () => remove("east"),
        () => create("east", { allowedNamespaces: ["west"] }, { id: "" }),
        () => edit("east", {}, { [ANNOTATION.clusterId]: "east" }),
      ],
    ],
    [
      "edits that keep the namespace listed",
      [
        () => list("east", "*"),
        () => edit("east", { allowedNamespaces: ["other"], trustedNamespaces: ["west"] }),
        () => edit("east", { allowedNamespaces: ["west"], trustedNamespaces: [] }),
      ],
    ],
  ])("survives %s", async (_, steps) => {
    await useApproval();
    for (const step of steps) {
      await step();
      await reconcile("west");
    }
    expect(denial("west", action)).toBeUndefined();
  });

  test.each([403, 500])("survives a read of the source that fails with %i", async (code) => {
    await useApproval();
    const { status } = read("west");
    const failing = overrideKubeMethods(kube, {
      get: () => Promise.reject(new KubeError(code, "get east/shop", "injected")),
    });
    await recordAccessApprovals({ kube: failing, approvalKey }, read("west")).catch(() => undefined);
    expect(read("west").status).toEqual(status);
  });
});

describe("between two sites that have switched over and back", () => {
  beforeEach(async () => {
    await create("east", { allowedNamespaces: ["west"] });
    await create("west", { ...REQUESTS.replicate, allowedNamespaces: ["east"] }, { user: "dba" });
    await reconcile("west");
    for (const [replica, writer] of [
      ["east", "west"],
      ["west", "east"],
    ] as const) {
      await edit(replica, { replicaOf: source(writer) });
      await edit(writer, { replicaOf: undefined });
      await reconcile(writer, replica);
    }
  });

  test("both clusters record the approval, and it holds in both directions", () => {
    expect(read("east").status?.access?.approvals).toMatchObject([{ approvedBy: "dba", clusterId: "west" }]);
    expect([denial("west"), denial("east")]).toEqual([undefined, undefined]);
  });

  test("the replica cluster keeps replicating when it withdraws its consent to a failback", async () => {
    await list("west");
    await list("west", "east");
    await reconcile("west", "east");
    expect([denial("west"), denial("east")?.reason]).toEqual([undefined, "Revoked"]);
  });

  test.each([
    ["revoked", "west", "Revoked"],
    ["unrelated", "unrelated", "Revoked"],
    ["unchanged", "west", undefined],
  ])(
    "the source's record decides about a re-created replica cluster that is %s",
    async (kind, id, reason) => {
      if (kind === "revoked") for (const entries of [[], ["west"]]) await list("east", ...entries);
      await remove("west");
      await create("west", REQUESTS.replicate, { id: "" });
      await reconcile("west");
      await edit("west", {}, { [ANNOTATION.clusterId]: id });
      await reconcile("west", "east");
      expect(denial("west")?.reason).toBe(reason);
    },
  );
});

describe("an approval of release 0.4.0", () => {
  async function upgrade(allowedNamespaces: string[], annotations: Annotations): Promise<void> {
    await create("east", { allowedNamespaces });
    const metadata = { namespace: "west", annotations: { [ANNOTATION.clusterId]: "west", ...annotations } };
    const approvals = [{ action: "replicate", cluster: "east/shop", approvedBy: "dba" }] as const;
    const replica: MySQLCluster = {
      ...buildSampleCluster(REQUESTS.replicate, metadata),
      status: { access: { approvals } },
    };
    kube.put(replica);
    await reconcile("west");
  }
  const INITIALISED = { [ANNOTATION.initialised]: "true" };
  const DEPOSED = {
    ...INITIALISED,
    [ANNOTATION.deposed]: "east/shop 3e11fa47-71ca-41e1-9e33-c80aa9429562 1",
  };

  test("keeps working, and ends at the next removal", async () => {
    await upgrade(["west"], INITIALISED);
    expect(denial("west")).toBeUndefined();
    await list("east");
    await list("east", "west");
    expect(denial("west")?.reason).toBe("Revoked");
  });

  test.each([
    ["has received data", INITIALISED, "Revoked"],
    ["is still waiting for its source", {}, undefined],
    ["is waiting to rejoin", DEPOSED, undefined],
  ])(
    "is judged by its use if the namespace is not listed and the cluster %s",
    async (_, annotations, reason) => {
      await upgrade([], annotations);
      await list("east", "west");
      await reconcile("west");
      expect(denial("west")?.reason).toBe(reason);
    },
  );
});
