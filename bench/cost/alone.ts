/** The same mysqld without replicas and agent: the difference to it is what safety costs. */
import { randomBytes } from "node:crypto";
import { kube, serviceIp } from "../../testkit/cluster/read";
import { deleteNamespace, ensureNamespace } from "../../testkit/cluster/create";
import {
  aloneConfig,
  APP_USER,
  appSql,
  DATABASE,
  initSql,
  startScript,
  type GroupRef,
} from "../group/config";
import { certificates } from "../group/group";
import { manifests, primaryService, primarySlice } from "../group/manifests";
import { Member, readGroupPods } from "../group/member";
import type { Target } from "../trials/subject";
import { waitFor } from "../../testkit/waits";

const REF: GroupRef = { namespace: "bench-alone", name: "alone", members: 1 };
const MADE_MS = 120_000;

export interface Alone {
  readonly target: Target;
  remove(): Promise<void>;
}

/** Makes it from nothing; 10 s. */
export async function makeAlone(): Promise<Alone> {
  await deleteNamespace(REF.namespace);
  await ensureNamespace(REF.namespace);
  const password = randomBytes(16).toString("hex");
  const { tls, ca } = await certificates();
  const content = {
    config: aloneConfig(),
    script: startScript(REF, { group: false }),
    secret: { ...tls, "init.sql": initSql(password) },
  };
  for (const object of manifests(REF, content)) await kube().apply(object);
  const member = await waitFor("the lone mysqld", { deadlineMs: MADE_MS, everyMs: 250 }, async () => {
    const [pod] = await readGroupPods(REF);
    if (!pod || pod.ip === "") return "no pod with an address";
    const found = new Member(pod.name, pod.ip, { password, ca });
    await found.query("DO 1");
    return { value: found };
  });
  for (const sql of appSql(password)) await member.query(sql);
  await kube().apply(primarySlice(REF, member.address));
  member.close();
  const host = await serviceIp(REF.namespace, primaryService(REF));
  return {
    target: { host, user: APP_USER, password, database: DATABASE, ca },
    remove: () => deleteNamespace(REF.namespace),
  };
}
