import { expect, test } from "vitest";
import { containsDesiredFields } from "../../../../lib/kube/apply";
import { SAMPLE_CONTROLLER_SETTINGS } from "../../../../test/kit/controller/fakes";
import { buildPodTemplate, type UserPodOptions, type PodTemplateDefinition } from "./pod";
import { CONTAINER_SECURITY_CONTEXT, POD_SECURITY_CONTEXT } from "./security";

const build = (options: UserPodOptions, overrides: Partial<PodTemplateDefinition> = {}) =>
  buildPodTemplate({
    settings: SAMPLE_CONTROLLER_SETTINGS,
    metadata: {},
    definition: {
      graceSeconds: 10,
      options,
      container: {
        name: "mysql",
        imageComponent: "engine",
        invocation: { bundle: "supervisor.js" },
        env: [{ name: "OURS", value: "1" }],
        resources: {},
        volumes: [],
      },
      ...overrides,
    },
  }).spec!;
const restricted = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
const tail = { name: "tail", image: "busybox" };

test("leaves the pod identical when the additions are empty", () => {
  const none = {
    sidecars: [],
    initContainers: [],
    volumes: [],
    volumeMounts: [],
    envFrom: [],
    lifecycle: {},
    securityContext: {},
    containerSecurityContext: {},
  };
  expect(JSON.stringify(build(none))).toBe(JSON.stringify(build({})));
});

test("adds init containers after Porpoise's, and sidecars alongside MySQL", () => {
  const spec = build({ initContainers: [{ ...tail, name: "first" }], sidecars: [tail] });
  expect(spec.initContainers?.map(({ name }) => name)).toEqual(["porpoise", "first"]);
  expect(spec.containers.map(({ name }) => name)).toEqual(["mysql", "tail"]);
  expect(spec.containers[1]).toEqual({ ...tail, securityContext: restricted });
});

test("uses native sidecars in a pod that runs to completion", () => {
  const spec = build({ sidecars: [tail] }, { runsOnce: true });
  expect(spec.containers.map(({ name }) => name)).toEqual(["mysql"]);
  expect(spec.initContainers?.at(-1)).toMatchObject({ name: "tail", restartPolicy: "Always" });
});

test("overrides the default pod and container settings field by field", () => {
  const spec = build({
    runtimeClassName: "kata",
    dnsConfig: { searches: ["corp"] },
    securityContext: { fsGroup: 1000, supplementalGroups: [4] },
    containerSecurityContext: { readOnlyRootFilesystem: false },
    lifecycle: { preStop: { sleep: { seconds: 5 } } },
    volumes: [{ name: "certs" }],
    volumeMounts: [{ name: "certs", mountPath: "/certs" }],
  });
  expect(spec).toMatchObject({
    runtimeClassName: "kata",
    dnsConfig: { searches: ["corp"] },
    securityContext: { ...POD_SECURITY_CONTEXT, fsGroup: 1000, supplementalGroups: [4] },
  });
  expect(spec.volumes?.at(-1)).toEqual({ name: "certs" });
  expect(spec.containers[0]).toMatchObject({
    securityContext: { ...CONTAINER_SECURITY_CONTEXT, readOnlyRootFilesystem: false },
    lifecycle: { preStop: { sleep: { seconds: 5 } } },
    volumeMounts: [expect.objectContaining({ name: "bin" }), { name: "certs", mountPath: "/certs" }],
  });
});

test("does not forbid privilege escalation in a privileged container", () => {
  const [, ...sidecars] = build({
    sidecars: [
      { ...tail, securityContext: { privileged: true } },
      { ...tail, securityContext: { capabilities: { add: ["SYS_ADMIN"] } } },
      { ...tail, securityContext: { runAsUser: 0 } },
    ] as (typeof tail)[],
  }).containers;
  const denied = sidecars.map(({ securityContext }) => securityContext?.allowPrivilegeEscalation);
  expect(denied).toEqual([undefined, undefined, false]);
});

test("prevents envFrom from setting the agent's Node.js options", () => {
  const [main] = build({ envFrom: [{ configMapRef: { name: "settings" } }] }).containers;
  expect(main?.envFrom).toEqual([{ configMapRef: { name: "settings" } }]);
  expect(main?.env).toEqual(
    expect.arrayContaining([
      { name: "NODE_OPTIONS", value: "" },
      { name: "OURS", value: "1" },
    ]),
  );
});

test("omits values that Kubernetes drops, so that they are not reapplied forever", () => {
  const sidecar = {
    ...tail,
    tty: false,
    command: null,
    env: [{ name: "EMPTY", value: "" }],
    ports: [{ containerPort: 80, hostPort: 0 }],
    livenessProbe: { exec: { command: ["true"] }, initialDelaySeconds: 0 },
    volumeMounts: [{ name: "x", mountPath: "/x", readOnly: false }],
  };
  const [, built] = build({ sidecars: [sidecar] }).containers;
  const stored = {
    ...tail,
    env: [{ name: "EMPTY" }],
    ports: [{ containerPort: 80, protocol: "TCP" }],
    livenessProbe: { exec: { command: ["true"] }, timeoutSeconds: 1 },
    volumeMounts: [{ name: "x", mountPath: "/x" }],
    securityContext: restricted,
    terminationMessagePath: "/dev/termination-log",
  };
  expect(containsDesiredFields(stored, built)).toBe(true);
});
