import { expect, test } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import { INSTANCES_GROUP } from "../../../api/kinds/members";
import { listInstanceOrdinals, type MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import {
  buildSampleCluster,
  buildSampleMemberStatus,
  SAMPLE_CONTROLLER_SETTINGS,
} from "../../../test/kit/controller/fakes";
import { computeTestClusterStatus } from "../../../test/kit/controller/status";
import type { ObservedInstance } from "../cluster/instance";
import type { VolumeState } from "../reconciler/observed";
import type { ClusterStatus } from "../reconciler/statusFacts";

type Report = Partial<MemberStatus>;

interface Incident {
  readonly name: string;
  /** By ordinal. An unresponsive member has no report. */
  readonly reports: readonly (Report | undefined)[];
  readonly ageSeconds?: number;
  readonly podAgeSeconds?: number;
  readonly terminating?: string;
  readonly fenced?: string;
  readonly spec?: MySQLClusterSpec;
  readonly status?: ClusterStatus;
  /** The volume of shop-2. */
  readonly volume?: Partial<VolumeState>;
  readonly command: string | undefined;
}

const GIB = 1024 ** 3;
const ago = (seconds: number): Date => new Date(Date.parse("2026-11-21T12:00:00Z") - seconds * 1_000);
const YESTERDAY = ago(86_400).toISOString();

const PRIMARY: Report = { role: "primary", ready: true, disk: { freeBytes: 5 * GIB, totalBytes: 10 * GIB } };
const READY: Report = { ready: true };
const STOPPED: Report = { applierError: "error 3819" };
const STARTING: Report = { mysqld: "starting" };
const MISCONFIGURED: Report = { mysqld: "down", cause: "unknown variable", received: undefined };
const FULL: Report = { disk: { freeBytes: 0, totalBytes: 10 * GIB } };
const FENCED: Report = { mysqld: "down", fenced: { by: "ada", since: YESTERDAY } };
const BACKED_UP: ClusterStatus = { backup: { last: YESTERDAY } };

const buildPrimaryWithPeer = (role: "voter" | "learner", receiving = false): Report => ({
  ...PRIMARY,
  peers: [{ name: "shop-2", memberId: "shop-2.1", role, receiving }],
});

function buildInstances({
  reports,
  podAgeSeconds = 86_400,
  terminating,
  spec,
}: Incident): ObservedInstance[] {
  const voters = reports.flatMap((report, index) => (report?.role === "learner" ? [] : `shop-${index}.1`));
  const common: Report = {
    configuration: { term: 1, version: 1, voters, witnesses: [], k: 1 },
    ready: false,
    rebuildsInPlace: true,
    received: "00000000-0000-4000-8000-000000000001:1-7",
  };
  const createdAt = ago(podAgeSeconds).toISOString();
  return reports.map((report, index) => {
    const name = `shop-${index}`;
    return {
      name,
      isInSpec: listInstanceOrdinals({ instances: reports.length, ...spec }).includes(index),
      kind: report?.role === "learner" ? "learner" : "voter",
      group: INSTANCES_GROUP,
      pod: { uid: name, ip: "10.0.0.1", phase: "Running", terminating: name === terminating, createdAt },
      member: report && buildSampleMemberStatus(name, { ...common, ...report }),
    };
  });
}

/** Observes the incident when it begins, and again now. */
function computeStatus(incident: Incident): ClusterStatus {
  const { ageSeconds = 600, spec, volume, fenced } = incident;
  const instances = buildInstances(incident);
  const cluster = buildSampleCluster({
    instances: instances.filter(({ kind }) => kind === "voter").length,
    ...spec,
  });
  const annotations = { [ANNOTATION.fenced]: JSON.stringify(fenced ? { [fenced]: FENCED.fenced } : {}) };
  const volumes = [
    { name: "data-shop-2-0", instance: "shop-2", desiredBytes: 10 * GIB, capacityBytes: 10 * GIB, ...volume },
  ];
  const observe = (status: ClusterStatus, now: Date): ClusterStatus =>
    computeTestClusterStatus(
      {
        ...cluster,
        metadata: { ...cluster.metadata, annotations },
        status: { ...status, ...incident.status },
      },
      {
        clusterId: "c",
        formerClusterIds: [],
        initialised: true,
        settings: SAMPLE_CONTROLLER_SETTINGS,
        now,
        observed: { instances, volumes },
      },
    );
  const members = instances.map(({ name }) => ({ name, role: "replica" as const, ready: true }));
  return observe(observe({ term: 1, primary: "shop-0", members }, ago(ageSeconds)), ago(0));
}

const RECOVER = "kubectl porpoise recover shop -n retail";
const REBUILD = "kubectl porpoise rebuild shop-2 -n retail";
const RESTART = "kubectl delete pod shop-2-0 -n retail";

const INCIDENTS: readonly Incident[] = [
  { name: "a healthy cluster", reports: [PRIMARY, READY, READY], command: undefined },
  {
    name: "a group that has lost the members that it was removing",
    reports: [{}, undefined, undefined],
    spec: { topology: "group", instances: 1 },
    command: `kubectl patch mysql shop -n retail --type=merge -p '{"spec":{"instances":3}}'`,
  },
  {
    name: "a group that has lost a member that skipOrdinals was removing",
    reports: [undefined, {}, {}],
    spec: { topology: "group", instances: 2, skipOrdinals: [0, 5] },
    command: `kubectl patch mysql shop -n retail --type=merge -p '{"spec":{"instances":3,"skipOrdinals":[5]}}'`,
  },
  { name: "a stopped applier", reports: [PRIMARY, READY, STOPPED], command: REBUILD },
  {
    name: "a stopped applier while the other replica's pod terminates",
    reports: [PRIMARY, READY, STOPPED],
    terminating: "shop-1",
    command: undefined,
  },
  {
    name: "a configuration error on every member",
    reports: [MISCONFIGURED, MISCONFIGURED, MISCONFIGURED],
    status: BACKED_UP,
    command: undefined,
  },
  {
    name: "a failed start with the primary's configuration",
    reports: [PRIMARY, READY, MISCONFIGURED],
    command: REBUILD,
  },
  { name: "two lost members", reports: [{}, undefined, undefined], ageSeconds: 35, command: RECOVER },
  {
    name: "two new pods",
    reports: [{}, undefined, undefined],
    ageSeconds: 35,
    podAgeSeconds: 20,
    command: undefined,
  },
  {
    name: "one new pod in a restarting group",
    reports: [{}, {}, undefined],
    spec: { topology: "group" },
    podAgeSeconds: 20,
    command: undefined,
  },
  {
    name: "two members that were lost while the cluster was stopped",
    reports: [{}, undefined, undefined],
    status: {
      conditions: [
        { type: "Available", status: "False", reason: "Stopped", message: "", lastTransitionTime: YESTERDAY },
      ],
    },
    command: RECOVER,
  },
  {
    name: "a fenced member",
    reports: [PRIMARY, FENCED, READY],
    fenced: "shop-1",
    command: "kubectl porpoise unfence shop-1 -n retail",
  },
  {
    name: "a fenced and a diverged member of five",
    reports: [PRIMARY, FENCED, { errant: "u:1" }, READY, READY],
    fenced: "shop-1",
    command: `${REBUILD} --accept-loss`,
  },
  {
    name: "a full read replica during an outage",
    reports: [{}, undefined, undefined, { ...FULL, role: "learner" }],
    command: RECOVER,
  },
  {
    name: "a full volume whose agent has not reported its expansion yet",
    reports: [PRIMARY, READY, FULL],
    volume: { desiredBytes: 20 * GIB, capacityBytes: 20 * GIB },
    command: undefined,
  },
  { name: "a recent start", reports: [PRIMARY, READY, STARTING], ageSeconds: 299, command: undefined },
  { name: "a start that does not end", reports: [PRIMARY, READY, STARTING], command: RESTART },
  {
    name: "a voter's failed receiver",
    reports: [buildPrimaryWithPeer("voter"), READY, {}],
    command: RESTART,
  },
  {
    name: "a read replica's failed receiver",
    reports: [buildPrimaryWithPeer("learner"), READY, { role: "learner" }],
    command: RESTART,
  },
  {
    name: "a receiver that keeps reconnecting",
    reports: [buildPrimaryWithPeer("voter", true), READY, { isReplicationFailing: true }],
    command: RESTART,
  },
  {
    name: "a receiver that also fails in a new pod",
    reports: [buildPrimaryWithPeer("voter"), READY, {}],
    podAgeSeconds: 610,
    command: `${REBUILD} --force`,
  },
  {
    name: "a full volume whose size is overridden",
    reports: [PRIMARY, READY, FULL],
    spec: { overrides: [{ ordinals: [2], storage: { size: "10Gi" } }] },
    command: `kubectl patch mysql shop -n retail --type=json -p '[{"op":"replace","path":"/spec/overrides/0/storage/size","value":"20Gi"}]'`,
  },
  {
    name: "a full node directory",
    reports: [PRIMARY, READY, FULL],
    volume: { isNodeDirectory: true },
    command: REBUILD,
  },
  {
    name: "a full volume of fixed size",
    reports: [PRIMARY, READY, FULL],
    volume: { hasFixedSize: true },
    command: REBUILD,
  },
  {
    name: "a full volume of fixed size that is too small for a clone",
    reports: [PRIMARY, READY, FULL],
    volume: { hasFixedSize: true, storageClass: "fixed", capacityBytes: 5 * GIB },
    command: `kubectl patch storageclass fixed -p '{"allowVolumeExpansion":true}'`,
  },
  {
    name: "no intact copy",
    reports: [undefined, STOPPED, STOPPED],
    status: BACKED_UP,
    command: "kubectl porpoise restore shop -n retail --into=shop-new",
  },
  {
    name: "a corrupt sole primary without a backup",
    reports: [{ ...PRIMARY, corruption: { since: YESTERDAY, tables: ["app.orders"] } }],
    command: "kubectl porpoise sql shop -n retail --as=root",
  },
  {
    name: "a full volume whose expansion a quota blocks",
    reports: [PRIMARY, READY, FULL],
    volume: { waitsFor: "a quota", isStuck: true, unblockCommand: "kubectl patch resourcequota storage" },
    command: "kubectl patch resourcequota storage",
  },
  {
    name: "no intact copy and no backup",
    reports: [undefined, STOPPED, STOPPED],
    command: "kubectl exec -it shop-1-0 -n retail -c mysql -- sh",
  },
];

for (const incident of INCIDENTS)
  test(`chooses the next step for ${incident.name}`, () => {
    expect(computeStatus(incident).nextStep?.command).toBe(incident.command);
  });

test.each([
  [false, "No data is lost."],
  [true, "can differ if DDL ran among several writers"],
])("with multiPrimary: %s, the advice to rebuild a stopped applier says: %s", (multiPrimary, text) => {
  const spec = { topology: "group", group: { multiPrimary } } as const;
  const { nextStep } = computeStatus({
    name: "",
    reports: [PRIMARY, READY, STOPPED],
    spec,
    command: REBUILD,
  });
  expect(nextStep?.message).toContain(text);
});
